# Publishes a release for a tag such as v1.2.0 or v1.2.0-rc.1. See "Releasing" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "v[0-9]+.[0-9]+.[0-9]+-*"]

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
    env:
      # The registry and the path of the image, such as registry.example.com/team/sluice.
      IMAGE: ${{ vars.IMAGE_REPOSITORY }}
    steps:
      - name: Read the version
        run: |
          if [ -z "$IMAGE" ]; then
            echo "::error::Set the repository variable IMAGE_REPOSITORY."
            exit 1
          fi
          echo "VERSION=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - name: Build and test the archives
        run: |
          git ls-files -z '*pom.xml' | xargs -0 sed -i "s/>[0-9.]*-SNAPSHOT</>$VERSION</"
          mvn --batch-mode -Pchecks,archive verify
          mkdir -p target/release
          cp "app/target/sluice-$VERSION.tar.gz" "tools/cli/target/sluice-tools-$VERSION.tar.gz" target/release/
      - name: Build the image
        run: |
          CONTAINER_ENGINE=docker SLUICE_DISTRIBUTION="app/target/sluice-$VERSION" tools/build/image --tag "$IMAGE:$VERSION"
          docker run --rm --read-only --tmpfs /tmp:exec "$IMAGE:$VERSION" --version
      - name: Package the charts
        run: |
          sed -i -e "s|^  repository: sluice$|  repository: $IMAGE|" -e '/^  # No image is published/d' deploy/helm/*/values.yaml
          helm package deploy/helm/* --version "$VERSION" --app-version "$VERSION" --destination target/release
          cd target/release
          sha256sum sluice-* > SHA256SUMS
      - name: Push the image
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USERNAME" --password-stdin <<< "$REGISTRY_PASSWORD"
          docker push "$IMAGE:$VERSION"
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          options=(--verify-tag --notes "Image: \`$IMAGE:$VERSION\`. CHANGELOG.md lists the changes.")
          if [[ $VERSION == *-* ]]; then
            options+=(--prerelease)
          fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" target/release/*
