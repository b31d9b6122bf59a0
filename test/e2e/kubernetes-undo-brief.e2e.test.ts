import { namespaceUndoSuite } from './support/kubernetes/undo-suite.ts';

/** A short form of the kubernetes-undo suite. */
namespaceUndoSuite({ members: 1, objects: 100, survivalMs: 6_000 });
