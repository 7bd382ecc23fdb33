// An OpenID provider whose tokens a test can change, and a load balancer. Their pages load nothing from elsewhere.
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import Provider from 'oidc-provider'

/** What the provider does next. */
export const usual = { audience: 'quorate', roles: ['Night shift'], seconds: 600, isExpired: false, format: 'jwt', refreshes: true, isDown: false }
export const plan = { ...usual }

/** The grant types of the requests for tokens that have succeeded. */
export const granted = []

const html = (body) => `<!doctype html><meta charset="utf-8"><title>Provider</title>${body}`

export async function startProvider(issuer, secret, tls, console) {
  const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' }) // without alg
  const provider = new Provider(issuer, {
    clients: [{
      client_id: 'console',
      client_secret: secret,
      grant_types: ['authorization_code', 'refresh_token'],
      redirect_uris: [console],
      post_logout_redirect_uris: [console],
    }],
    jwks: { keys: [key] },
    cookies: { keys: ['a key of the test'] },
    pkce: { required: () => true },
    findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId }) }),
    issueRefreshToken: () => plan.refreshes,
    rotateRefreshToken: true, // a second use revokes the login
    extraTokenClaims: () => ({ realm_access: { roles: plan.roles } }),
    formats: { customizers: { jwt: (_, __, { payload }) => plan.isExpired && Object.assign(payload, { iat: payload.iat - 60, exp: payload.iat - 5 }) } },
    ttl: { AccessToken: () => plan.seconds, Grant: 600, IdToken: 600, Interaction: 600, RefreshToken: 600, Session: 600 },
    renderError: (context, error) => void (context.body = error),
    features: {
      devInteractions: { enabled: false },
      rpInitiatedLogout: {
        logoutSource: (context, form) => void (context.body = html(`${form}<button form="op.logoutForm" name="logout" value="yes">Leave</button>`)),
      },
      resourceIndicators: {
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({ scope: 'profile', audience: plan.audience, accessTokenFormat: plan.format }),
      },
    },
  })
  provider.on('grant.success', (context) => granted.push(context.oidc.params.grant_type))
  const serve = provider.callback()

  async function logIn(request, response) {
    if (request.method === 'GET') {
      response.setHeader('Content-Type', 'text/html')
      return response.end(html('<form method="post"><input name="name" aria-label="Account"><button>Enter</button><button name="deny" value="yes">Deny</button></form>'))
    }
    const form = new URLSearchParams(await text(request))
    if (form.has('deny')) {
      return provider.interactionFinished(request, response, { error: 'access_denied', error_description: '<b>not \u202etoday</b>' })
    }
    const grant = new provider.Grant({ accountId: form.get('name'), clientId: 'console' })
    grant.addOIDCScope('openid profile')
    grant.addResourceScope('urn:quorate', 'profile')
    return provider.interactionFinished(request, response, { login: { accountId: form.get('name') }, consent: { grantId: await grant.save() } })
  }

  const server = https.createServer(tls, (request, response) => {
    if (plan.isDown) {
      return request.socket.destroy()
    }
    return request.url.startsWith('/interaction/') ? logIn(request, response) : serve(request, response)
  })
  await once(server.listen(new URL(issuer).port, '127.0.0.1'), 'listening')
}

/** Ends TLS, and gives each request to the next node. Returns the URL of the console, which is of another site than the provider's. */
export async function startBalancer(nodes, tls) {
  let next = 0
  const server = https.createServer(tls, (request, response) => {
    const chosen = next++ % nodes.length
    const headers = { ...request.headers, host: new URL(nodes[chosen]).host }
    const passed = http.request(nodes[chosen] + request.url, { method: request.method, headers, agent: false }, (reply) => {
      reply.pipe(response.writeHead(reply.statusCode, reply.headers))
    })
    request.pipe(passed.on('error', () => response.destroy()))
  })
  await once(server.listen(0, '127.0.0.2'), 'listening')
  return `https://127.0.0.2:${server.address().port}/mq/`
}
