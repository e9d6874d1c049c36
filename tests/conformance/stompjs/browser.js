// Runs page.js in Chromium. Each line of input is a JSON array with a function and its arguments; each line of
// output is a result. Ends with its input.
const { execSync } = require("node:child_process");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { dirname, join } = require("node:path");
const { createInterface } = require("node:readline");
const { chromium } = require("playwright-core");

// Returns the text of the row of the web UI's list of connections that contains `text`.
async function rowInUi(browser, url, token, text) {
  const page = await browser.newPage();
  await page.addInitScript((value) => sessionStorage.setItem("warren.token", value), token);
  await page.goto(`${url}/#/connections`);
  return page.getByRole("row").filter({ hasText: text }).innerText();
}

async function main() {
  const site = createServer((_, response) => response.end("<!doctype html>")).listen(0, "127.0.0.1");
  await once(site, "listening");
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM || execSync("command -v chromium").toString().trim(),
    args: ["--disable-gpu", "--disable-background-networking", "--ignore-certificate-errors"],
  });
  try {
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${site.address().port}/`);
    await page.addScriptTag({ path: join(dirname(require.resolve("@stomp/stompjs")), "stomp.umd.js") });
    await page.addScriptTag({ path: join(__dirname, "page.js") });
    for await (const line of createInterface({ input: process.stdin })) {
      const [name, ...rest] = JSON.parse(line);
      const running =
        name === "rowInUi" ? rowInUi(browser, ...rest) : page.evaluate(([f, a]) => test[f](...a), [name, rest]);
      console.log(JSON.stringify(await running.then((value) => ({ value }), (error) => ({ error: error.message }))));
    }
  } finally {
    await browser.close();
    site.close();
  }
}

main();
