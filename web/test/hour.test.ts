import assert from 'node:assert/strict';
import { go, open, test } from './harness.ts';
import { eventually } from './lab.ts';
import { tapStream } from './replay.ts';

const screens = ['services', 'service?key=tcp/192.0.2.100:80', 'servers', 'failover', 'events', 'overview'];

test('an hour of updates leaks nothing in the browser', async () => {
  const page = await open('overview', { prepare: tapStream });
  const tools = await page.context().newCDPSession(page);
  let second = 0;

  async function watch(secondsEach: number) {
    for (const screen of screens) {
      await go(page, screen);
      await page.evaluate(
        async ({ from, to }) => {
          for (let second = from; second <= to; second++) await deliver(makeUpdate(second)); // Svelte draws in a microtask
        },
        { from: second + 1, to: (second += secondsEach) },
      );
    }
  }

  async function measure() {
    // One more second, or the page would find the director silent.
    const shown = await page.evaluate(async (second) => {
      await deliver(makeUpdate(second));
      await new Promise(requestAnimationFrame);
      return document.querySelector('.hour li:last-child b')?.textContent;
    }, ++second);
    assert.equal(shown, second.toLocaleString('en'));
    await tools.send('HeapProfiler.collectGarbage');
    return { heap: (await tools.send('Runtime.getHeapUsage')).usedSize, ...(await tools.send('Memory.getDOMCounters')) };
  }

  await watch(100); // fills the list of events, and compiles the code
  const before = await eventually(measure);
  await watch(3600 / screens.length);
  await eventually(async () => {
    const after = await measure();
    const figures = JSON.stringify({ before, after });

    assert.ok(after.heap < before.heap + 1.5e6, figures); // the hour's events alone have 2 MB
    assert.ok(after.nodes < before.nodes + 500, figures);
    assert.ok(after.jsEventListeners < before.jsEventListeners + 20, figures);
  });
});
