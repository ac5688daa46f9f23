# Runs the README's two commands, and the demo of a build with Deno's official runtime.
name: README
on: [push, pull_request]
permissions:
  contents: read
jobs:
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Allow the demo's unprivileged user namespaces
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npx -y -- deno@2.9.11 task demo
      - run: npx -y -- deno@2.9.11 task test
      - run: npx -y -- deno@2.9.11 task build --runtime=official
      - run: dist/hb demo
