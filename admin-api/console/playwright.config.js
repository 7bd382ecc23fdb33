// ConsoleIT runs each file of tests on three nodes of its own. docs/contributing/console.md says how to run one.
import { defineConfig } from '@playwright/test'
import { CHROMIUM } from './test/chromium.js'

export default defineConfig({
  testDir: 'test',
  testMatch: '*.spec.js',
  reporter: 'list',
  forbidOnly: true,
  workers: 1, // The tests of a file share their nodes, and some of them stop a node.
  timeout: 240_000,
  expect: { timeout: 30_000 },
  use: { launchOptions: CHROMIUM, viewport: { width: 1280, height: 800 }, actionTimeout: 30_000, screenshot: 'only-on-failure' },
})
