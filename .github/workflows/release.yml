# A tag such as v1.2.3 makes a release: archives, packages and a container image.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write # the release
  packages: write # the image

jobs:
  release:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # Go takes the version from the tags
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # the newest patch release may have security fixes that the one in go.mod lacks
          check-latest: true

      - run: make nightly ONLY=vulncheck
      - name: Check that the tag is the version of the programs
        run: test "$GITHUB_REF_NAME" = "v$(go run ./supvisors version | cut -d ' ' -f 2)"
      - run: make test test-system ONLY="daemons skipped"
      - run: make packages

      - name: Publish the image
        env:
          TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: |
          for arch in amd64 arm64 armv7; do
            mkdir -p "image/$arch"
            tar -xzf bin/dist/supvisors-*-linux-"$arch".tar.gz --strip-components=1 -C "image/$arch"
          done
          mv image/armv7 image/arm # Docker's name
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker buildx create --use
          docker buildx build --platform linux/amd64,linux/arm64,linux/arm/v7 --file tools/package/Containerfile \
            --tag "ghcr.io/$GITHUB_REPOSITORY:${GITHUB_REF_NAME#v}" --tag "ghcr.io/$GITHUB_REPOSITORY:latest" --push image

      - name: Publish the release
        env:
          GH_TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes bin/dist/*
