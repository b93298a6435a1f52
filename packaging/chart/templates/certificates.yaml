{{- if .Values.tls.certManager }}
{{- $name := include "quorate.name" . }}
{{- $namespace := .Release.Namespace }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels: { app: {{ $name }} }
spec:
  selfSigned: {}
{{- range list "client" "peer" }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ . }}-ca
  labels: { app: {{ $name }} }
spec:
  isCA: true
  commonName: {{ $name }}-{{ . }}-ca
  secretName: {{ $name }}-{{ . }}-ca
  duration: 87600h0m0s
  # With a new key, the renewed CA would not verify the certificates in use.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-{{ . }}-ca
  labels: { app: {{ $name }} }
spec:
  ca: { secretName: {{ $name }}-{{ . }}-ca }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-server
  labels: { app: {{ $name }} }
spec:
  secretName: {{ include "quorate.serverSecret" . }}
  # It has no common name, which would be that of a user.
  subject: { organizations: [{{ $name }}] }
  dnsNames:
    - localhost
    {{- range list "" (print "." $namespace) (print "." $namespace ".svc") (print "." $namespace ".svc." .Values.clusterDomain) }}
    - {{ $name }}{{ . }}
    - "*.{{ $name }}-members{{ . }}"
    {{- end }}
  ipAddresses: [127.0.0.1]
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: {{ $name }}-client-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-peer
  labels: { app: {{ $name }} }
spec:
  secretName: {{ include "quorate.peerSecret" . }}
  subject: { organizations: [{{ $name }}] }
  dnsNames: [{{ $name }}-members, "*.{{ $name }}-members"]
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: {{ $name }}-peer-ca }
{{- end }}
