apiVersion: v2
name: quorate
description: A distributed key-value store that serves etcd's v3 API, and manages its own membership
type: application
keywords: [etcd, raft, key-value]
version: 0.7.0
appVersion: 0.7.0
