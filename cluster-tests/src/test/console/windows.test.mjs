// Browsers open six connections to a host, shared by all windows.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { api, launch, open, sound } from './browser.mjs';

const LIVE = 'topics/windows?live=true';
let browser;
before(async () => {
  browser = await launch();
  await api('actions/create-topic', { body: { name: 'windows', partitions: 2 } });
});
after(async () => {
  await browser.close();
  await api('actions/delete-topic', { body: { name: 'windows', confirm: 'windows' } });
});

/** Simulates the browser event for a tab that is hidden or shown again. */
async function hide(page, hidden) {
  await page.evaluate((now) => {
    Object.defineProperty(document, 'hidden', { value: now, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);
}

test('other pages still load while three or four live views are open', async () => {
  const live = [await open(browser, LIVE)];
  const beside = live[0];
  await beside.getByText('Waiting for events').waitFor();
  while (live.length < 4) {
    const page = await open(browser, LIVE, { beside });
    await page.getByText('Waiting for events').waitFor();
    live.push(page);
    const other = await open(browser, 'nodes', { beside });
    await other.getByText('Elections that replicas').waitFor();
    await sound(other, { scan: false });
  }
  const fifth = await open(browser, LIVE, { beside });
  await fifth.getByText('has no connection left').waitFor();

  // A hidden tab holds no connection and misses no events.
  await hide(live[0], true);
  await fifth.getByRole('button', { name: 'Live' }).click();
  await fifth.getByText('Waiting for events').waitFor();
  await api('actions/publish', { body: { topic: 'windows', key: '1', value: 'came meanwhile' } });
  await fifth.getByText('came meanwhile').waitFor();
  assert.equal(await live[0].getByText('came meanwhile').count(), 0);
  await fifth.close();
  await hide(live[0], false);
  await live[0].getByText('came meanwhile').waitFor();
  await live[0].getByText('1 received').waitFor();
  await sound(live[0]);
  await beside.context().close();
});
