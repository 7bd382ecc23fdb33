// All that pages use of the data layer. docs/contributing/console.md has its rules.
export { change, forEach } from './change'
export { ApiError } from './client'
export { download, save } from './files'
export { useFreshness, usePulse } from './freshness'
export { ExactNumber, parseJson } from './json'
export { type Read, read, useLoad, useOnce, useRead, useVhosts } from './read'
export { beginSignOn, hasTag, logIn, logOut, signOnRefusal, useSession } from './session'
export type { ClusterHealth, Item, Me, Page, Parts, Queue, Rate, Reply, Route, Schema } from './types'
