name: CI
on:
  push:
    branches: [main]
  pull_request:
  # These two run everything, and the others run the gate.
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

env:
  MAVEN: 3.10.3

permissions:
  contents: read

# A push cancels the superseded run of the gate, but not a full run.
concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # .ci/run installs packages, hides tools by mounts, and mounts a file system that fails: it has to be root and privileged.
    # Without --init, nothing would reap the processes that the tests orphan.
    container:
      image: debian:12
      options: --privileged --init
    env:
      LANG: C.UTF-8
    steps:
      # The last release is built from the history, which the checkout fetches only if git is installed. gcloud needs Python.
      - run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates curl git python3
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # In a container job, the cache is below $HOME, which isn't the home directory that Java finds.
      - run: echo "MAVEN_REPOSITORY=$HOME/.m2/repository" >>"$GITHUB_ENV"
      # Debian 12 has no Java 25, no Maven 3.10, no micromamba and no Pub/Sub emulator; .ci/run installs everything else.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Install Maven
        shell: bash
        run: |
          curl -fsS "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$MAVEN/apache-maven-$MAVEN-bin.tar.gz" | (cd "$RUNNER_TEMP" && tar -xz)
          echo "$RUNNER_TEMP/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: google-github-actions/setup-gcloud@v2
        with:
          version: 528.0.0
          install_components: pubsub-emulator
      - name: Require the emulator, because its tests are skipped without it
        run: ls "$(dirname "$(realpath "$(command -v gcloud)")")"/../platform/pubsub-emulator/lib/*.jar
      - run: .ci/run ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || '' }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-reports
          path: |
            */target/*-reports
            */target/site/jacoco
          if-no-files-found: ignore

  verify:
    if: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Install Maven
        shell: bash
        run: |
          curl -fsS "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$MAVEN/apache-maven-$MAVEN-bin.tar.gz" | (cd "$RUNNER_TEMP" && tar -xz)
          echo "$RUNNER_TEMP/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
      - run: mvn -B -ntp verify
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-reports-${{ matrix.os }}
          path: "*/target/*-reports"
          if-no-files-found: ignore
