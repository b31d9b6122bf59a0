/** The cells that have resources in the control-plane stack (docs/development/decisions/0160). */
export const firstCells: readonly string[] = ['c1', 'c2', 'c3'];

/** The construct ID of a cell's resources in every stack. It is part of their logical IDs. */
export const cellConstructId = (cellId: string): string => `Cell${cellId.toUpperCase()}`;
