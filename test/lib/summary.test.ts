import { expect, test } from 'vitest';
import { summarize } from './summary/summarize.ts';
import { localContext, synthesizeUnchecked } from './synth.ts';

const { templates } = await synthesizeUnchecked(localContext);

test('the synthesized app is as test/lib/summary describes it (update with -u, and review the diff)', async () => {
  for (const [file, text] of Object.entries(summarize(templates)))
    await expect.soft(text).toMatchFileSnapshot(`./summary/${file}`);
});
