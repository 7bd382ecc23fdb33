// The types of requests and replies. All come from schema.d.ts, which `npm run types` makes of docs/openapi.json.
import type { components, paths } from './schema'

/** A schema of the API by its name, such as Schema<'Queue'>. */
export type Schema<Name extends keyof components['schemas']> = components['schemas'][Name]

/** An item of a list in a schema, such as Item<'Trash', 'entries'>. */
export type Item<Name extends keyof components['schemas'], Field extends keyof Schema<Name>> = NonNullable<Schema<Name>[Field]> extends (infer One)[] ? One : never

export type Page<T> = Omit<Schema<'Page'>, 'items'> & { items: T[] }

export type Method = 'get' | 'put' | 'post' | 'delete'
export type Route<M extends Method = 'get'> = { [R in keyof paths]: paths[R][M] extends object ? R : never }[keyof paths]

type Json<T> = T extends { content: { 'application/json': infer Body } } ? Body : undefined

/** The parts of a request. A body that is a text is sent as it is. */
export type Parts<R extends Route<M>, M extends Method = 'get'> = paths[R][M] extends { parameters: infer Parameters; requestBody?: infer Body }
  ? Omit<Parameters, 'header' | 'cookie'> & { body?: Json<Body> | string; headers?: Record<string, string> }
  : never

type Result<R extends Route<M>, M extends Method> = paths[R][M] extends { responses: { 200: infer Found } } ? Json<Found> : undefined

/** The reply to a request with these parts. A list comes as a Page if they name one. */
export type Reply<R extends Route<M>, M extends Method = 'get', Given = object> = Given extends { query: { page: number } }
  ? Result<R, M> extends (infer One)[] ? Page<One> : never
  : Result<R, M>

export type Queue = Schema<'Queue'>
export type Rate = Schema<'Rate'>
export type ClusterHealth = Schema<'ClusterHealth'>
export type Member = Item<'ClusterHealth', 'nodes'>
export type Me = Schema<'CurrentUser'>
