name: quick
on: [push, pull_request]
permissions: {contents: read}
jobs:
  quick:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v6
    - uses: actions/setup-go@v6
      with: {go-version-file: go.mod}
    - run: .ci/run quick
