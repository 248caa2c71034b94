// The buttons of a work group's page. The group "mailer" has parked the events of anna, bruno and carla.
// A worker is stuck with dora's second job; her first is a dead letter.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, picture, sound, visit } from './browser.mjs';

let browser;
before(async () => (browser = await launch()));
after(() => browser.close());

test('jobs are retried, skipped and taken from their worker, and the group is paused', async (t) => {
  const page = await visit(t, browser, 'groups/mailer');
  const dialog = page.getByRole('dialog');
  const row = (key) => page.getByRole('row').filter({ hasText: key });
  await page.getByText('3 of them parked').waitFor();
  await row('carla').getByText('no mail server ... Caused by: refused').click();
  const reason = await row('carla').locator('pre').innerText();
  assert.equal(reason.split('\n').length, 87);
  await row('dora').getByText('stuck-worker').waitFor();
  await picture(page, 'flow-failing');
  await sound(page);

  await row('anna').getByRole('button', { name: 'Retry' }).click();
  await dialog.getByRole('button', { name: 'Retry', exact: true }).click();
  await page.getByText('2 of them parked').waitFor();

  await row('bruno').getByRole('button', { name: 'Skip' }).click();
  await dialog.getByLabel('Type mailer to confirm').fill('mailer');
  await dialog.getByRole('button', { name: 'Skip permanently' }).click();
  await page.getByText('1 skipped').waitFor();

  await page.getByRole('button', { name: 'Retry all parked' }).click();
  await dialog.getByRole('button', { name: 'Retry', exact: true }).click();
  await page.getByText('0 of them parked').waitFor();

  await row('dora').getByRole('button', { name: 'Retry' }).click();
  await dialog.getByText('ends the lease of stuck-worker').waitFor();
  await dialog.getByRole('button', { name: 'Retry', exact: true }).click();
  await page.getByText('0 running').waitFor();

  await page.getByRole('button', { name: 'Send dead letters back' }).click();
  await dialog.getByLabel('Dead-letter topic').fill('failed-jobs');
  await dialog.getByRole('button', { name: 'Send back' }).click();
  await row('dora').getByText('it was sent back').waitFor();

  for (const verb of ['Pause', 'Resume']) {
    await page.getByRole('button', { name: `${verb}…` }).click();
    await dialog.getByRole('button', { name: verb, exact: true }).click();
  }
  await page.getByRole('button', { name: 'Pause…' }).waitFor();
  await sound(page, { scan: false });
});

test('a scheduled event is listed, replaced and cancelled', async (t) => {
  const page = await visit(t, browser, 'topics/jobs?tab=scheduled');
  const dialog = page.getByRole('dialog');
  const row = page.getByRole('row').filter({ hasText: 'reminder' });
  await row.getByRole('button', { name: 'Replace' }).click();
  await dialog.locator('textarea').fill('a better mail');
  await dialog.getByRole('button', { name: 'Replace', exact: true }).click();
  await row.getByRole('cell', { name: '1', exact: true }).waitFor();
  await picture(page, 'flow-scheduled');

  await row.getByRole('button', { name: 'Cancel' }).click();
  await dialog.getByRole('button', { name: 'Never publish it' }).click();
  await page.getByText('No event is scheduled.').waitFor();
  await sound(page);
});
