// A real OpenID provider, the package oidc-provider, with a login page that needs no password.
import type { Page } from "@playwright/test";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import Provider, { type Configuration } from "oidc-provider";

export const CLIENT = { id: "opsdeck", secret: "the-secret-of-the-test-client" };

const LOGIN_PAGE = `<!DOCTYPE html><title>Login</title><link rel="icon" href="data:,">
<form method="post"><label>Account <input name="login"></label><button>Continue</button></form>`;
const HOUR = 3600;

/** The groups of each account. */
export type Accounts = Map<string, string[]>;

export type TestProvider = AsyncDisposable & {
  issuer: string;
  /** A change applies to the next token. */
  accounts: Accounts;
  /** While this is true, the provider closes every connection. */
  isDown: boolean;
};

/** Listens on a free port of the loopback interface, and returns the port. */
export async function listen(server: Server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

export async function close(server: Server) {
  server.close().closeAllConnections();
  await once(server, "close");
}

export async function startProvider(redirectUrl: string, groups: Record<string, string[]>): Promise<TestProvider> {
  const server = createServer();
  const issuer = `http://127.0.0.1:${await listen(server)}`;
  const accounts = new Map(Object.entries(groups));
  const provider = new Provider(issuer, configuration(redirectUrl, accounts));
  const handle = provider.callback();
  const state = { issuer, accounts, isDown: false, [Symbol.asyncDispose]: () => close(server) };
  server.on("request", (request, response) => {
    if (state.isDown) request.socket.destroy();
    else if (request.url?.startsWith("/interaction/")) void serveLogin(provider, request, response);
    else void handle(request, response);
  });
  return state;
}

/** Fills in the login page of the provider. */
export async function logIn(page: Page, account: string) {
  await page.getByLabel("Account", { exact: true }).fill(account);
  await page.getByRole("button", { name: "Continue" }).click();
}

async function serveLogin(provider: Provider, request: IncomingMessage, response: ServerResponse) {
  if (request.method === "GET") {
    response.setHeader("Content-Type", "text/html").end(LOGIN_PAGE);
    return;
  }
  const accountId = new URLSearchParams(await text(request)).get("login") ?? "";
  await provider.interactionFinished(request, response, { login: { accountId } });
}

function configuration(redirectUrl: string, accounts: Accounts): Configuration {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  return {
    clients: [{ client_id: CLIENT.id, client_secret: CLIENT.secret, redirect_uris: [redirectUrl] }],
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: ["the-key-of-the-cookies"] },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: HOUR, Grant: HOUR, IdToken: HOUR, Interaction: HOUR, Session: HOUR },
    claims: { email: ["email", "email_verified"], profile: ["groups"] },
    // Puts the claims into the ID token, as Keycloak and Entra do.
    conformIdTokenClaims: false,
    findAccount: (_, accountId) => ({
      accountId,
      claims: () => ({ sub: accountId, email: `${accountId}@example.test`, email_verified: true, groups: accounts.get(accountId) }),
    }),
    // A company does not ask for consent to its own applications.
    loadExistingGrant: async ({ oidc }) => {
      const grant = new oidc.provider.Grant({ clientId: CLIENT.id, accountId: oidc.session?.accountId });
      grant.addOIDCScope("openid profile email");
      await grant.save();
      return grant;
    },
  };
}
