# The checks of each pull request. Each job on Linux calls a make target, so a failure can be repeated on any machine.
name: ci

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: make test test-system ONLY=daemons # as an ordinary user

  race:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: sudo env "PATH=$PATH" make race

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: pipx install ruff==0.16.9
      - run: make lint

  cross-client:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: make nightly ONLY=cross-client

  client:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: go build -o bin/ ./supervisorctl
      - run: bin/supervisorctl version --client
      - name: Write the app file of the guide "Deploy an app"
        run: |
          mkdir bin/shop
          echo "web: python3 -m http.server \$PORT" > bin/shop/Procfile
          bin/supervisorctl init bin/shop --domain shop.example.com
          grep 'domain=shop.example.com' bin/shop/supvisors.conf
      - if: runner.os == 'macOS'
        run: make packages ARCH=amd64

  test-system:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade test builds an earlier commit.
      - uses: ./.github/actions/setup
      - run: sudo env "PATH=$PATH" make test-system
