name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    # Debian, because .ci/run installs its packages: Ubuntu's chromium is only a snap.
    container:
      image: node:26-bookworm
      # --init: tests kill process trees, and something must reap the orphans.
      # --privileged: tests mount small disks, create namespaces and cgroups, and run the image under runc.
      # --cgroupns=host: with cgroup v2, a group with processes cannot limit its children, so tests create theirs beside the container's.
      options: --init --privileged --cgroupns=host
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The upgrade tests build the last release from its commit.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          cache-dependency-path: test/**/go.sum
      # Tests fetch Helm, Kubernetes and S3 servers from conda-forge.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: .ci/run
