# The checks that take too long for a pull request. Each job runs a part of make nightly.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  make:
    name: ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        target:
          - long
          - race
          - faults
          - nemesis
          - histories
          - links
          - steady
          - pairs
          - apps
          - stacks
          - ansible
          - windows
          - sim
          - sim-new SEEDS=5000
          - planted
          - fuzz
          - bench
          - vulncheck
          - peer
          - upgrade
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade test builds earlier commits.
      - uses: ./.github/actions/setup
      - if: matrix.target == 'apps'
        run: sudo .ci/install --all-apps
      - if: matrix.target == 'stacks'
        run: sudo .ci/install --stacks
      - if: matrix.target == 'ansible'
        run: sudo .ci/install --ansible
      - if: matrix.target == 'windows'
        run: sudo .ci/install --windows
      - run: sudo env "PATH=$PATH" make nightly ONLY=${{ matrix.target }}
      - name: Save the inputs that made a fuzz target fail
        if: failure() && matrix.target == 'fuzz'
        uses: actions/upload-artifact@v4
        with:
          name: fuzz-corpus
          path: "**/testdata/fuzz"

  # The kernels of the virtual machines are Debian's packages, and gVisor needs to create namespaces.
  platforms:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates cpio git make qemu-system-arm runsc systemd
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
      # The container's user does not own the checkout, so Git would refuse to tell Go the commit.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: make nightly ONLY=platforms
