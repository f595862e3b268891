name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      # .ci/run installs the Kubernetes control plane and Helm with micromamba.
      - uses: mamba-org/setup-micromamba@v2
      - name: Install test tools
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends kcat haproxy
      - name: Build and test
        run: .ci/run
      - name: Upload test reports
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports
          path: |
            **/target/*-reports/
            **/target/screenshots/
