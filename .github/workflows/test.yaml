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
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      # .ci/run installs the Kubernetes control plane and Helm with micromamba.
      - uses: mamba-org/setup-micromamba@v2
      # As root, it also installs the Debian packages, and the tests can build the container image.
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
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-${{ inputs.shard || 'ci' }}
          path: |
            **/target/*-reports/
            **/target/screenshots/
