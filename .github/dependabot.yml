# Node.js and the images' libraries are pinned in packaging/, where Dependabot cannot see them: see docs/internals/releasing.md.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    # The ranges in package.json are what users of the npm package may have, such as @types/node from 26 on.
    versioning-strategy: increase-if-necessary
    groups:
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
