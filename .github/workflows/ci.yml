# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0

name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1" # vulnerabilities are also published while the code does not change
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stages:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm
      # The tests create network namespaces and mounts, and need an init process that reaps killed servers.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility checks build each release
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the prerequisites and run .ci/stages
        run: |
          git config --global --add safe.directory '*'
          .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: dist/*.log

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: go install golang.org/x/vuln/cmd/govulncheck@v1.11.0
      - run: govulncheck ./...
      - run: govulncheck -C operator ./...
