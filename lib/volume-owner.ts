/**
 * Program text for `node -e`: gives the folders that follow as arguments to the user. It does not descend, because the
 * only files on a volume are those that a member wrote before a snapshot was taken. It is part of the task definition,
 * not of the image, so that it also works with an earlier image in `nodeImageUri`.
 */
export const volumeOwnerScript = (uid: number): string =>
  [
    'for(const folder of process.argv.slice(1))',
    `try{require('fs').chownSync(folder,${uid},-1)}`,
    'catch(error){console.error(error.message);process.exitCode=1}',
  ].join('');
