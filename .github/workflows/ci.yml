# Runs .ci/run on every change, and builds the Debian packages for a tag. It has not run on a forge yet.
#
# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ['**']

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  test:
    # Only a hosted runner, which is thrown away afterwards, may run a stranger's change in a privileged container.
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      # A container gives the tests Debian and root. Debian 12 has libraft and the linters in the right versions.
      image: debian:12
      # The tests make namespaces, mount disks and trace processes, and with CI set a skipped test fails.
      # --init reaps the nodes that tests kill. Chromium and the simulation need more than 64 MiB in /dev/shm.
      options: --privileged --init --shm-size 2g --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      - name: Install git, without which the checkout has no history
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The tests of upgrades build earlier releases from their commits.
          persist-credentials: false
      - name: Install micromamba, which installs OpenSearch
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run

  package:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      matrix:
        debian: [12, 13]
    container:
      # Not a slim image, which would drop the licences that the package takes from /usr/share/doc.
      image: debian:${{ matrix.debian }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: deploy/packages package
      - run: cmake --workflow --preset package
      - uses: actions/upload-artifact@v4
        with:
          name: muster-debian-${{ matrix.debian }}
          path: build/package/muster_*.deb
          if-no-files-found: error
