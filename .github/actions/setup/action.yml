name: setup
description: Installs Go and the packages that the tests need.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      with:
        go-version: 1.26.x
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - run: sudo .ci/install
      shell: bash
    # Some tests run the programs of the checkout as other users.
    - run: chmod o+x "$HOME"
      shell: bash
