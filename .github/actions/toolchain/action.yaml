# Go is not installed here, because the runner's Go downloads the release that go.mod requires.
name: Toolchain
description: Installs the JDK, Maven, Python, Node.js and micromamba

runs:
  using: composite
  steps:
    - uses: actions/setup-java@be666c2fcd27ec809703dec50e508c2fdc7f6654 # v5.2.0
      with:
        distribution: temurin
        java-version: "25"
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3
    - name: Install Python and Node.js
      shell: bash
      run: |
        micromamba create --yes --quiet --prefix "$RUNNER_TEMP/languages" --override-channels --channel conda-forge \
          "python=$(cat .python-version)" nodejs=26
        echo "$RUNNER_TEMP/languages/bin" >> "$GITHUB_PATH"
    # The runner's Maven is too old to build Sluice, but can download the release that .sdkmanrc names.
    - name: Install Maven
      shell: bash
      run: |
        version=$(sed -n 's/^maven=//p' .sdkmanrc)
        cd "$RUNNER_TEMP"
        mvn --batch-mode --quiet dependency:unpack "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" \
          "-DoutputDirectory=$RUNNER_TEMP" "-DmarkersDirectory=$RUNNER_TEMP/markers"
        echo "$RUNNER_TEMP/apache-maven-$version/bin" >> "$GITHUB_PATH"
