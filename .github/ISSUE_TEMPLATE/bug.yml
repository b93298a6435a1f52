name: Bug
description: A member, a command or the client does something wrong.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report a vulnerability privately, as SECURITY.md describes. Remove passwords, tokens and private data from what you paste.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps that reproduce it
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Output of `quorate version`
    validations:
      required: true
  - type: textarea
    id: setup
    attributes:
      label: Setup
      description: The kind of package, the architecture, the number of members, and their flags.
  - type: textarea
    id: logs
    attributes:
      label: Output of `quorate why`, and the members' logs
      render: text
