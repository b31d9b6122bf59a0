/**
 * Divides cases between the two commands: `npm test` runs every n-th, from the first on, and `npm run test:exhaustive` the others.
 * @returns the options of the test of this case
 */
export const sampleEvery = (n: number, index: number) => ({ tags: index % n === 0 ? [] : ['exhaustive'] });
