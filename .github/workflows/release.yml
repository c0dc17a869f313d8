# For a tag such as v0.4.0, drafts a release with the packages, the image and the chart. CONTRIBUTING.md has the other steps.
# Checked with actionlint, but not yet run on GitHub.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  packages:
    runs-on: ubuntu-24.04
    # Packages that are built on a newer system may need a newer glibc.
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: Scripts/package tarball deb wheel npm
      - name: Package the Python libraries
        run: |
          Scripts/check-python packages
          cp .build-python/dist/* dist
      - name: Package the chart
        # Helm gives it the same file name as the npm package.
        run: |
          PATH=$(Scripts/toolchain helm):$PATH
          helm package Deploy/helm --destination .build-package
          mv ".build-package/jobboard-${GITHUB_REF_NAME#v}.tgz" "dist/jobboard-chart-${GITHUB_REF_NAME#v}.tgz"
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist/*jobboard*
          if-no-files-found: error

  image:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Build the image, as a file for docker load
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "jobboard:$version" .
          docker run --rm "jobboard:$version" --version
          docker save "jobboard:$version" | gzip >"image-jobboard-$version-$(uname -m).tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: image-*.tar.gz
          if-no-files-found: error

  # The only job that may write. It runs none of the project's code or dependencies.
  draft:
    needs: [ci, packages, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: dist
          merge-multiple: true
      - name: Check the versions, and write the notes and checksums
        run: |
          version=${GITHUB_REF_NAME#v}
          for file in dist/*; do
            [[ $file == *[-_]"$version"[-_.]* ]] || { echo "$file is not of version $version" >&2; exit 1; }
          done
          awk -v version="$version" '/^## / { is_inside = $2 == version && !/unreleased/; next } is_inside' CHANGELOG.md |
            sed -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" >notes.md
          [ -s notes.md ] || { echo "CHANGELOG.md has no dated section for $version" >&2; exit 1; }
          cd dist
          sha256sum -- *jobboard* >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "$GITHUB_REF_NAME" --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
