import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bundlePage } from './bundle-page.ts';

export interface Asset {
  readonly type: string;
  readonly body: Buffer;
}

/** Assets by URL path. */
export type Page = ReadonlyMap<string, Asset>;

export async function buildPage(repoDir: string): Promise<Page> {
  const folder = join(repoDir, 'console');
  const output = await bundlePage(folder);
  return new Map([
    ['/', asset('text/html; charset=utf-8', await readFile(join(folder, 'index.html')))],
    ['/icon.svg', asset('image/svg+xml', await readFile(join(folder, 'icon.svg')))],
    ['/main.js', asset('text/javascript; charset=utf-8', output.js)],
    ['/main.css', asset('text/css; charset=utf-8', output.css)],
  ]);
}

const asset = (type: string, body: Buffer): Asset => ({ type, body });
