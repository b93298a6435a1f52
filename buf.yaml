version: v2
modules:
  - path: proto
    excludes: [proto/foreign]
  # Messages of other projects, which belong to no service of a member.
  - path: proto/foreign
