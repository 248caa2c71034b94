// Tests every page in both themes at phone, desktop and wide sizes. Also tests the first load's size and a path prefix.
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { consoles, launch, open, picture, sound, visit } from './browser.mjs';
import { behindPrefix } from './prefix.mjs';

/** After a minute the overview names the groups that are behind. */
const HEADLINE = 'text=/Healthy|Group (billing|mailers) /';
const PAGES = {
  overview: '',
  topics: 'topics',
  events: 'topics/orders',
  drawer: 'topics/orders?event=0%400',
  partitions: 'topics/orders?tab=partitions',
  settings: 'topics/orders?tab=settings',
  readers: 'topics/orders?tab=groups',
  users: 'users',
  groups: 'groups',
  group: 'groups/billing',
  nodes: 'nodes',
  doctor: 'doctor',
  nowhere: 'nowhere',
};
/** For each page, a selector that matches once its data has loaded. */
const READY = {
  overview: HEADLINE,
  topics: 'table',
  events: '.events td.value',
  drawer: '.drawer pre',
  partitions: 'text=leads',
  settings: 'text=retention.time',
  readers: 'td >> text=no members',
  users: 'text=requires no login',
  groups: 'table',
  group: 'text=billing has no members',
  nodes: 'text=Became leader',
  doctor: 'text=GroupLagging',
  nowhere: 'text=no such page',
};
/** Outside the nightly run, each page is tested in light on a desktop. These are also tested in dark on a phone. */
const ALSO_DARK = ['overview', 'drawer', 'partitions', 'group', 'nodes', 'doctor'];
const byDay = (name, scheme, width) => (scheme === 'light' ? width === 1280 : width === 360 && ALSO_DARK.includes(name));
const NIGHT = process.env.NIGHT === 'true';
let browser;
before(async () => (browser = await launch()));
after(() => browser.close());

suite('every page', { concurrency: 2 }, () => {
  for (const scheme of ['light', 'dark']) {
    for (const width of [360, 1280, 1920]) {
      for (const [name, path] of Object.entries(PAGES)) {
        if (!NIGHT && !byDay(name, scheme, width)) continue;
        test(`${name}, ${scheme}, ${width} px`, async (t) => {
          const page = await visit(t, browser, path, { width, scheme, height: width === 360 ? 740 : 900 });
          await page.waitForSelector(READY[name]);
          await picture(page, `${name}-${scheme}-${width}`);
          await sound(page);
        });
      }
    }
  }
});

test('the first load is small', async () => {
  const page = await open(browser, '', {});
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Network.setCacheDisabled', { cacheDisabled: true });
  let bytes = 0;
  session.on('Network.loadingFinished', (event) => (bytes += event.encodedDataLength));
  page.requests.length = 0;
  await page.reload();
  await page.waitForSelector(HEADLINE);
  const first = page.requests.filter((url) => !url.includes('seen='));
  console.log(`first load: ${first.length} requests, ${bytes} bytes`);
  assert.ok(first.length <= 5, first.join('\n'));
  assert.ok(bytes > 0 && bytes <= 80 * 1024, `${bytes} bytes`);
  await page.context().close();
});

test('the overview leads to the doctor', async (t) => {
  const page = await visit(t, browser, '');
  await page.getByRole('link', { name: /All checks passed|what to do/ }).click();
  await page.getByRole('heading', { name: /Nothing is wrong|something needs attention/ }).waitFor();
  await page.getByText('all of them answer').waitFor();
});

test('the other consoles are one step away, on the same page', async (t) => {
  const page = await visit(t, browser, 'topics');
  const link = page.locator('footer').getByRole('link', { name: 'node 2' });
  assert.equal(await link.getAttribute('href'), `${consoles[1]}/#/topics`);
});

test('behind a prefix everything works as without one', async () => {
  const proxy = await behindPrefix(consoles[0], '/tools/flotilla');
  try {
    const page = await open(browser, '', { base: proxy.base });
    await page.waitForSelector(HEADLINE);
    await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Topics' }).click();
    await page.getByRole('link', { name: 'orders' }).first().click();
    await page.waitForSelector('.events td.value');
    assert.ok(
      page.requests.every((url) => url.startsWith(proxy.base)),
      page.requests.join('\n'),
    );
    assert.ok(page.requests.some((url) => url.includes('/api/pages/')));
    await sound(page, { scan: false });
    await page.context().close();
  } finally {
    proxy.close();
  }
});

test('times are shown with their zone, and with their day unless it is today', async () => {
  const zone = 'Asia/Tokyo';
  const page = await open(browser, 'doctor', { zone });
  await page.getByText(/Checked at \d\d:\d\d:\d\d, Asia\/Tokyo/).waitFor();
  await page.clock.setFixedTime(Date.now() + 2 * 86_400_000);
  await page.getByText(/Checked at \D+ \d\d, \d{4} \d\d:\d\d:\d\d, Asia\/Tokyo/).waitFor();
  for (const path of ['', 'nodes', 'topics/orders', 'topics/orders?tab=settings', 'groups/billing']) {
    await page.goto(`${consoles[0]}/#/${path}`);
    await page.locator('main').getByText(zone).waitFor();
  }
  await page.context().close();
});

test('the theme is switched and remembered', async () => {
  const page = await open(browser, '', { scheme: 'light' });
  const theme = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const light = await theme();
  await page.getByRole('button', { name: 'Colours: auto' }).click();
  await page.getByRole('button', { name: 'Colours: light' }).click();
  assert.notEqual(await theme(), light);
  await page.reload();
  await page.getByRole('button', { name: 'Colours: dark' }).waitFor();
  assert.notEqual(await theme(), light);
  await sound(page);
  await page.context().close();
});
