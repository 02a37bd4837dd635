name: setup
description: Installs Go, Node.js and the packages that the tests need.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      with:
        go-version: 1.27.x
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - run: sudo env PATH="$PATH" .ci/install
      shell: bash
    # Some tests run the programs of the checkout as other users.
    - run: chmod o+x "$HOME"
      shell: bash
