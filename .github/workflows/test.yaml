# Runs .ci/run for the CI, Acceptance and Release workflows.
name: Test

on:
  workflow_call:
    inputs:
      shard:
        description: The acceptance shard to run instead of the CI tier
        type: string
        default: ""

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # Only detects a hang. The roller and kubernetes shards can take over an hour on two cores.
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      # As root, .ci/run installs the Debian packages, and can start the Kubernetes node and the test hosts.
      - name: Build and test
        env:
          SHARD: ${{ inputs.shard }}
        shell: bash
        run: sudo --preserve-env env "PATH=$PATH" .ci/run ${SHARD:+"$SHARD"} | tee "$RUNNER_TEMP/log"
      - name: Fail if a test was skipped
        run: |
          ! grep '^SKIPPED: ' "$RUNNER_TEMP/log"
      - name: Upload test reports
        if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: test-reports-${{ inputs.shard || 'ci' }}
          path: |
            **/target/*-reports/
            **/target/screenshots/
            **/target/pod-logs/
            **/target/host-logs/
            tests/kubernetes/target/logs/
