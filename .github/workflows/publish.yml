name: Publish

on:
  release:
    types: [published]

permissions: {}

jobs:
  npm:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: read
      attestations: read
      # npm signs the provenance with this job's identity, and accepts that identity as a trusted publisher.
      id-token: write
    steps:
      - name: Download the package, and verify that the release workflow has built it from this tag
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          file="quorate-${GITHUB_REF_NAME#v}.tgz"
          gh release download "$GITHUB_REF_NAME" --pattern "$file" --output quorate.tgz
          gh attestation verify quorate.tgz --repo "$GH_REPO" --source-ref "$GITHUB_REF" \
            --signer-workflow "$GH_REPO/.github/workflows/release.yml"
      # The runner's own npm can be too old for trusted publishing.
      - name: npm publish
        env:
          DIST_TAG: ${{ github.event.release.prerelease && 'next' || 'latest' }}
        run: npx --yes npm@11.21.3 publish ./quorate.tgz --provenance --access public --tag "$DIST_TAG"
