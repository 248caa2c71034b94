// The buttons of a work group's page. The group "mailer" has parked the events of anna, bruno and carla.
import { after, before, test } from 'node:test';
import { launch, open, picture, sound } from './browser.mjs';

let browser;
before(async () => (browser = await launch()));
after(() => browser.close());

test('one parked event is retried, one skipped, and then all others are retried', async () => {
  const page = await open(browser, 'groups/mailer');
  const dialog = page.getByRole('dialog');
  const row = (key) => page.getByRole('row').filter({ hasText: key });
  await page.getByText('3 of them parked').waitFor();
  await row('carla').getByText('no mail server').waitFor();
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
  await sound(page, { scan: false });
  await page.context().close();
});
