import { execFile } from 'node:child_process';

/** @returns the standard output @throws Error with the program's own message */
export const runProgram = (program: string, args: readonly string[], input = ''): Promise<string> =>
  new Promise((resolve, reject) => {
    const child = execFile(program, args, (error, stdout, stderr) =>
      error ? reject(new Error(stderr.trim() || error.message)) : resolve(stdout),
    );
    // A program may exit without reading its input.
    child.stdin?.on('error', () => {}).end(input);
  });
