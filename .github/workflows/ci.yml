# The steps of .ci/run as parallel jobs. The tests need root on Debian, and they create namespaces and mounts, so they run
# in a privileged container. --init reaps the servers that they stop.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: 17 2 * * 0
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    name: lint and types
    runs-on: ubuntu-24.04
    container: buildpack-deps:bookworm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: .ci/check

  quick:
    name: npm test
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: npm test

  slower:
    name: ${{ matrix.tier }} ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { tier: slow, shard: 1/2 }
          - { tier: slow, shard: 2/2 }
          - { tier: servers, shard: 1/3 }
          - { tier: servers, shard: 2/3 }
          - { tier: servers, shard: 3/3 }
          - { tier: hosts, shard: 1/1 }
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: npm run test:${{ matrix.tier }} -- --shard ${{ matrix.shard }}

  full:
    name: full tier ${{ matrix.shard }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      # Every run has new seeds, which its shards and their reruns share. The factor exceeds the number of consecutive
      # seeds that a test uses.
      - run: ZKOPS_MODEL_SEED=$((GITHUB_RUN_NUMBER * 10007)) npm run test:full -- --shard ${{ matrix.shard }} --minutes 150
