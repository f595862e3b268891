name: Acceptance

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  shard:
    strategy:
      fail-fast: false
      matrix:
        shard: [unit, proxy, clients, security, roller, kubernetes, hosts, docs]
    uses: ./.github/workflows/test.yaml
    with:
      shard: ${{ matrix.shard }}
