# Three members on one machine, to try the image: docker compose -f examples/compose.yaml up
#
# Load the image first (docs/start/install.md). Clients on this machine use 127.0.0.1:2379, 127.0.0.1:2381 and 127.0.0.1:2382.
# For production, with TLS, authentication and backups, follow docs/operate/compose.md.
name: quorate

x-member: &member
  image: quorate/etcd:0.7.0
  read_only: true
  restart: unless-stopped

x-settings: &settings
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
  # A member that has lost its volume is rebuilt, and two such members start no empty cluster.
  ETCD_INITIAL_CLUSTER_STATE: auto
  # Without compaction, the history grows until the cluster rejects writes (NOSPACE).
  ETCD_AUTO_COMPACTION_RETENTION: 1h

services:
  m1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m1
      ETCD_ADVERTISE_CLIENT_URLS: http://m1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/etcd"]
  m2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m2
      ETCD_ADVERTISE_CLIENT_URLS: http://m2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m2:2380
    ports: ["127.0.0.1:2381:2379"]
    volumes: ["m2:/var/lib/etcd"]
  m3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m3
      ETCD_ADVERTISE_CLIENT_URLS: http://m3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m3:2380
    ports: ["127.0.0.1:2382:2379"]
    volumes: ["m3:/var/lib/etcd"]

volumes: { m1: {}, m2: {}, m3: {} }
