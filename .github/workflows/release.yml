# Tests a tag, builds its release files and attaches them to a draft release, which a maintainer then publishes.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    # The packages include the Node of this image, and its Debian release determines the glibc that they need.
    container: node:26-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: node scripts/release/main.ts check "$GITHUB_REF_NAME"
      - run: npm ci
      - run: npm run package
        env:
          DEBFULLNAME: ${{ vars.DEBFULLNAME || github.actor }}
          DEBEMAIL: ${{ vars.DEBEMAIL || format('{0}@users.noreply.github.com', github.actor) }}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release
          overwrite: true

  # Only this job may write to the repository, so it installs no npm package.
  draft:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - run: node scripts/release/main.ts draft "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
