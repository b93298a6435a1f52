name: Difference from etcd
description: A program works with etcd, but not with quorate.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: docs/reference/compatibility.md lists the intended differences.
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `quorate version`, the version of etcd, and the client with its version.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps that reproduce it, with the members' flags
    validations:
      required: true
  - type: textarea
    id: results
    attributes:
      label: What does etcd do, and what does quorate do?
    validations:
      required: true
