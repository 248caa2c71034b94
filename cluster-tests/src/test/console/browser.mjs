// Browser helpers that detect page faults: errors, calls to other hosts, pages wider than the window.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { chromium } from 'playwright-core';

export const consoles = process.env.CONSOLES.split(',');
const pictures = process.env.PICTURES;
const axe = readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  // The address bar's popups cost a second for each window. This flag replaces Playwright's, so the rest is from there.
  '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,AimEnabled,DestroyProfileOnBrowserClose,HttpsUpgrades,LensOverlay,' +
    'MediaRouter,NetworkTimeServiceQuerying,OptimizationHints,PaintHolding,PreconnectToSearch,AvoidUnnecessaryBeforeUnloadCheckSync',
];
/** The timeout is long because the nodes and the browser share few processors. */
export const PATIENCE = 30_000;

mkdirSync(pictures, { recursive: true });

export async function launch() {
  return chromium.launch({ executablePath: '/usr/bin/chromium', headless: true, args: FLAGS });
}

/** Opens a page that records its faults. `path` is the URL fragment. `beside` is a page whose browser context is shared. */
export async function open(browser, path, { node = 1, base = consoles[node - 1], width = 1280, scheme = 'light', height = 900, zone, beside } = {}) {
  const context = beside?.context() ?? (await browser.newContext({ viewport: { width, height }, colorScheme: scheme, timezoneId: zone }));
  const page = await context.newPage();
  page.setDefaultTimeout(PATIENCE);
  page.faults = [];
  page.requests = [];
  page.on('console', (message) => message.type() === 'error' && page.faults.push(message.text()));
  page.on('pageerror', (error) => page.faults.push(String(error)));
  page.on('request', (request) => {
    page.requests.push(request.url());
    if (!request.url().startsWith(base) && !request.url().startsWith('blob:')) {
      page.faults.push('request to another host: ' + request.url());
    }
  });
  await page.goto(`${base}/#/${path}`);
  await page.waitForSelector('h1');
  return page;
}

const idle = [];

/** Like `open`, but loads the page in a window of an earlier test, which is cheaper. The test must not change storage or the clock. */
export async function visit(test, browser, path, { width = 1280, scheme = 'light', height = 900 } = {}) {
  let page = idle.pop();
  if (page) {
    await page.mouse.move(0, 0);
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme: scheme });
    // With another fragment, goto() would keep the document.
    await page.evaluate((url) => {
      history.replaceState(null, '', url);
      history.scrollRestoration = 'manual';
    }, `#/${path}`);
    page.once('framenavigated', () => (page.faults = []));
    await page.reload();
    await page.waitForSelector('h1');
  }
  page ??= await open(browser, path, { width, scheme, height });
  test.after(() => idle.push(page));
  return page;
}

export async function picture(page, name) {
  await page.screenshot({ path: `${pictures}/${name}.png` });
}

/** Asserts that the page has no errors, no overflow and no serious accessibility violations. */
export async function sound(page, { scan = true } = {}) {
  const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  assert.ok(wide <= 0, `${page.url()} is ${wide} px wider than the window`);
  if (scan) {
    if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe);
    const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ['violations'] }));
    const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
    const told = serious.map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html).slice(0, 3).join(' ')}`);
    assert.deepEqual(told, [], page.url());
  }
  assert.deepEqual(page.faults, [], page.url());
}

export async function api(path, { node = 1, body } = {}) {
  const response = await fetch(`${consoles[node - 1]}/api/${path}`, {
    method: body ? 'POST' : 'GET',
    headers: body ? { 'Content-Type': 'application/json' } : {},
    body: body && JSON.stringify(body),
  });
  const answer = await response.json();
  assert.ok(response.ok, JSON.stringify(answer));
  return answer;
}
