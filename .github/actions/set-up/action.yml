name: Set up
description: Installs Node, the tools of the tests and the dependencies in a Debian container, and builds zkops.
runs:
  using: composite
  steps:
    - name: Install Maven
      shell: bash
      run: |
        # The checkout belongs to the runner's user, and the container runs as root.
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends maven python3-venv
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-node@v7
      with:
        node-version: 26
        cache: npm
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - shell: bash
      run: .ci/tools
    - shell: bash
      run: npm ci
    - shell: bash
      run: npm run native
