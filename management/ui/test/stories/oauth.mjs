// Logins through a real OpenID provider, the npm package oidc-provider, with its own login pages.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { generateKeyPair } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePorts, Node, PASSWORD } from "../cluster.mjs";
import { group, see, title } from "../story.mjs";

const story = group("oauth");

const SECRET = "a-secret-that-browsers-never-get";
const SCOPES = "warren.tag:administrator warren.read:*/* warren.configure:*/*";
const CALLBACK = "js/oidc-oauth/login-callback.html";

// Its access tokens are valid for `seconds`. A refresh token works once.
async function startProvider(folder, ui, { seconds = 600, secret }) {
  const [key, certificate] = [join(folder, "tls.key"), join(folder, "tls.pem")];
  const words = "req -x509 -newkey rsa:2048 -nodes -subj /CN=provider -addext subjectAltName=DNS:localhost";
  // Nothing here may block: the stories of other groups run in this process, with limits of time.
  await promisify(execFile)("openssl", [...words.split(" "), "-keyout", key, "-out", certificate]);
  const server = createServer({ key: readFileSync(key), cert: readFileSync(certificate) });
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  const issuer = `https://localhost:${server.address().port}`;
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: 2048 });
  const { default: Provider } = await import("oidc-provider");
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: "ui",
        client_secret: secret,
        token_endpoint_auth_method: secret ? "client_secret_post" : "none",
        grant_types: ["authorization_code", "refresh_token", ...(secret ? ["client_credentials"] : [])],
        redirect_uris: [ui + CALLBACK],
        post_logout_redirect_uris: [ui],
      },
    ],
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: ["for-the-stories"] },
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    ttl: {
      AccessToken: seconds,
      Grant: 600,
      IdToken: 600,
      Interaction: 600,
      RefreshToken: 600,
      Session: 600,
    },
    features: {
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: () => "urn:warren",
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({ scope: SCOPES, audience: "warren", accessTokenFormat: "jwt" }),
      },
    },
  });
  const grants = [];
  provider.on("grant.success", (context) => grants.push(context.oidc.params.grant_type));
  server.on("request", provider.callback());
  return { issuer, certificate, grants, stop: () => server.close().closeAllConnections() };
}

// A story with a provider and a node of its own.
function withProvider(name, { settings = "", ...choices }, run) {
  const play = async ({ page, context, cluster }) => {
    const folder = mkdtempSync(join(tmpdir(), "warren-ui-"));
    const [port] = await freePorts(1);
    const ui = `http://127.0.0.1:${port}/mq/`;
    const provider = await startProvider(folder, ui, choices);
    const node = new Node(
      cluster.nodes[0].binary,
      folder,
      "oauth",
      `data_dir = ${join(folder, "data")}
listeners.tcp.default = 127.0.0.1:0
warren.http.enabled = false
management.tcp.ip = 127.0.0.1
management.tcp.port = ${port}
management.path_prefix = /mq
disk_free_limit.absolute = 1MB
default_user = admin
default_pass = ${PASSWORD}
auth_backends.1 = oauth2
auth_backends.2 = internal
auth_oauth2.resource_server_id = warren
auth_oauth2.issuer = ${provider.issuer}
auth_oauth2.https.cacertfile = ${provider.certificate}
management.oauth_enabled = true
management.oauth_client_id = ui
management.oauth_scopes = openid ${SCOPES}
${choices.secret ? `management.oauth_client_secret = ${choices.secret}` : ""}
${settings}
`,
    );
    try {
      await node.start();
      const browser = await context.newCDPSession(page);
      await browser.send("Security.setIgnoreCertificateErrors", { ignore: true });
      await context.route(/fonts\.googleapis\.com/, (route) => route.abort()); // Of the provider's pages.
      await run({ page, context, ui, provider });
    } finally {
      await node.stop();
      provider.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  };
  story(name, play, "");
}

const loginButton = (page) => page.getByRole("button", { name: "Log in with warren" });

async function logInAtProvider(page) {
  await loginButton(page).click();
  await page.locator("input[name=login]").fill("alice");
  await page.locator("input[name=password]").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
}

withProvider(
  "a user logs in at the provider, returns to the same page, and logs out there",
  { secret: SECRET },
  async ({ page, context, ui, provider }) => {
    await page.goto(`${ui}#/exchanges`);
    await loginButton(page).waitFor();
    assert.equal(await page.getByLabel("Password").count(), 0);
    await logInAtProvider(page);
    await title(page, "Exchanges");
    await see(page, "amq.topic");
    await see(page, "alice");
    assert.equal(page.url(), `${ui}#/exchanges`);
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), new RegExp(SECRET));
    await page.reload();
    await title(page, "Exchanges");

    // GHSA-cfvg-5q96-8mhm. The provider would accept this grant with the secret.
    const data = { server: "warren", grant_type: "client_credentials", scope: SCOPES };
    assert.equal((await context.request.post(`${ui}api/auth/oauth/token`, { data })).status(), 400);
    assert.deepEqual(provider.grants, ["authorization_code"]);

    await page.getByRole("button", { name: "Log out" }).last().click();
    await page.getByRole("button", { name: "Yes, sign me out" }).click();
    await loginButton(page).click();
    await page.locator("input[name=login]").waitFor();
  },
);

withProvider(
  "a client without a secret renews its tokens in two tabs, until the provider refuses",
  { seconds: 10 },
  async ({ page, context, ui, provider }) => {
    await page.goto(`${ui}#/queues`);
    await logInAtProvider(page);
    await title(page, "Queues");
    const other = await context.newPage();
    await other.goto(`${ui}#/exchanges`);
    await title(other, "Exchanges");
    const refresh = (tab) => tab.getByRole("button", { name: "Refresh" }).click();
    while (provider.grants.length < 3) {
      await Promise.all([page, other].map(refresh));
      await page.waitForTimeout(300);
    }
    await other.getByRole("link", { name: "Users" }).click();
    await other.getByRole("link", { name: "admin", exact: true }).waitFor();
    await other.close();
    await page.route("**/oauth/token", (route) => route.fulfill({ status: 400, json: {} }));
    await see(page, "The session has ended", { timeout: 40_000 });
  },
);

withProvider(
  "forged answers of a provider are refused, and its errors are shown as text",
  { settings: "management.oauth_disable_basic_auth = false" },
  async ({ page, ui, provider }) => {
    await page.goto(`${ui}${CALLBACK}?code=stolen&state=guessed&error_description=Call+555`);
    await see(page, "This login was not started in this tab");
    assert.deepEqual(provider.grants, []);

    await loginButton(page).click();
    await page.locator("input[name=login]").waitFor();
    await page.goto(`${ui}icon.txt`);
    const { state } = JSON.parse(await page.evaluate(() => sessionStorage.getItem("warren.oauth")));
    const markup = "<img src=x onerror=window.attacked=1>";
    await page.goto(`${ui}${CALLBACK}?${new URLSearchParams({ state, error_description: markup })}`);
    await see(page, markup);

    await page.getByLabel("User").fill("admin");
    await page.getByLabel("Password").fill(PASSWORD);
    await page.getByRole("button", { name: "Log in", exact: true }).click();
    await title(page, "Overview");
  },
);

withProvider(
  "a portal posts a token",
  {
    settings: `auth_oauth2.resource_servers.portal.id = portal
management.oauth_resource_servers.portal.oauth_initiated_logon_type = idp_initiated`,
  },
  async ({ page, context, ui, provider }) => {
    await page.goto(ui);
    await logInAtProvider(page);
    await title(page, "Overview");
    const { access_token } = JSON.parse(await page.evaluate(() => sessionStorage.getItem("warren.token")));
    await page.evaluate(() => sessionStorage.clear());
    await page.reload();
    const body = `<form method=post action=${ui}login><button name=access_token value=${access_token}>Open`;
    await page.route(`${provider.issuer}/`, (route) => route.fulfill({ contentType: "text/html", body }));
    await page.getByRole("button", { name: "Log in with portal" }).click();
    await page.getByRole("button", { name: "Open" }).click();
    await title(page, "Overview");
    await see(page, "alice");
    assert.deepEqual(await context.cookies(ui), []);
  },
);
