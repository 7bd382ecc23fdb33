import { existsSync } from 'node:fs'

/** How to launch the machine's Chromium, which then reaches only loopback. */
export const CHROMIUM = {
  executablePath: process.env.PATH.split(':').map((directory) => `${directory}/chromium`).find(existsSync),
  args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-proxy-server',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost'],
}
