import type { Page } from 'playwright-core';
import { go, open, shows, test } from './harness.ts';
import { tapStream } from './replay.ts';
import { growSite } from './site.ts';

const rounds = 15;
const quantile = (all: number[], q: number) => all.toSorted((a, b) => a - b)[Math.round((all.length - 1) * q)] ?? NaN;
const spread = (all: number[]) =>
  `${quantile(all, 0.5).toFixed(1)} (${quantile(all, 0.25).toFixed(1)} to ${quantile(all, 0.75).toFixed(1)})`;

/** Measures both in turns, and prints medians with their quartiles. */
async function compare(name: string, ours: (round: number) => Promise<number>, empty: (round: number) => Promise<number>) {
  const pairs: [number, number][] = [];
  for (let round = 0; round < rounds; round++) pairs.push([await ours(round), await empty(round)]);
  console.log(
    `${name}: ${spread(pairs.map(([a]) => a))} ms, empty page ${spread(pairs.map(([, b]) => b))} ms, ratio ${spread(pairs.map(([a, b]) => a / b))}`,
  );
}

/** A few lines of plain text from the same console. */
const emptyPage = '/licenses.txt';

/** Notes the end of the first frame that has the verdict, or the empty page's text. */
const markPaint = (page: Page) =>
  page.addInitScript(() => {
    const look = () =>
      document.querySelector('h1, pre') ? setTimeout(() => performance.mark('painted')) : requestAnimationFrame(look);
    requestAnimationFrame(look);
  });

test('first paint', async () => {
  const page = await open('overview', { prepare: markPaint });
  const tools = await page.context().newCDPSession(page);
  const load = (path: string) => async () => {
    await tools.send('Network.clearBrowserCache');
    await page.goto(path);
    return Number(await (await page.waitForFunction(() => performance.getEntriesByName('painted')[0]?.startTime)).jsonValue());
  };
  await compare('first paint of the verdict', load('/'), load(emptyPage));
});

test('an update with 1,000 services', async () => {
  await growSite();
  const page = await open('services', { prepare: tapStream });
  await shows(page.locator('tfoot'), '1,000');
  const empty = await page.context().newPage();
  await empty.goto(emptyPage);
  // The empty page only parses the update.
  await empty.evaluate(
    (update) => Object.assign(window, { makeUpdate: () => update, deliver: JSON.parse }),
    await page.evaluate(() => makeUpdate(0)),
  );

  let second = 0;
  const update = (page: Page) => () =>
    page.evaluate(async (second) => {
      const data = makeUpdate(second);
      const start = performance.now();
      await deliver(data);
      document.body.getBoundingClientRect(); // forces the layout
      return performance.now() - start;
    }, second++);
  for (const screen of ['overview', 'services', 'servers']) {
    await go(page, screen);
    await compare(`update of all 10,000 servers on ${screen}`, update(page), update(empty));
  }
});
