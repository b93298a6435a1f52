name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  draft:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with package.json
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      # Debian 12, whose packages the images take their libraries from. The container gets none of this job's tokens.
      - name: npm run release
        run: |
          docker run --rm --volume "$PWD:/source" --workdir /source node:26-bookworm sh -ec '
            apt-get update
            apt-get install -y --no-install-recommends qemu-user-static
            git config --global safe.directory /source
            npm run release -- --repository "$1"' sh "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-path: dist/release/*
      - name: Make a draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" dist/release/* --draft --verify-tag --prerelease="$IS_PRERELEASE" \
            --title "quorate ${GITHUB_REF_NAME#v}" --notes "See CHANGELOG.md."
