import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  baseImages,
  decide,
  fits,
  recipeOf,
  standInLabel,
  targetStages,
} from '../../packaging/image/base-images/recipes.ts';

const dockerfile = readFileSync(new URL('../../node-image/Dockerfile', import.meta.url), 'utf8');

test('every base image of the Dockerfile has a recipe, and build stages are not mistaken for base images', () => {
  const recipes = baseImages(dockerfile).map(recipeOf);
  expect(recipes.map(({ kind }) => kind).sort()).toEqual(['go', 'node']);
  expect(new Set(recipes.map(({ suite }) => suite)).size).toBe(1);
});

test('only the stage that Node is copied from has the platform of the finished image', () => {
  expect(targetStages(dockerfile)).toEqual([{ stage: 'node', image: 'node:24-bookworm-slim' }]);
});

test('a base image without a recipe is refused by name', () => {
  expect(() => recipeOf('postgres:18')).toThrow(/postgres:18/);
});

test('a stand-in never takes the place of a real image, and is made again only when its content changes', () => {
  expect(decide(undefined, 'go 1.26.8')).toBe('make');
  expect(decide({ 'org.opencontainers.image.vendor': 'somebody' }, 'go 1.26.8')).toBe('real');
  expect(decide({}, 'go 1.26.8')).toBe('real');
  expect(decide({ [standInLabel]: 'go 1.26.8' }, 'go 1.26.8')).toBe('current');
  expect(decide({ [standInLabel]: 'go 1.26.7' }, 'go 1.26.8')).toBe('make');
});

test('a tag such as 1.26 fits every version that begins with these numbers', () => {
  expect(fits('1.26', '1.26.8')).toBe(true);
  expect(fits('24', '24.21.0')).toBe(true);
  expect(fits('1.2', '1.26.8')).toBe(false);
});
