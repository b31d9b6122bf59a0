// The compiler checks here that every step has a plain name for users, and that no name outlives its step.

import type { NamedStep } from '../../contracts/api/wording/steps.ts';
import type { StepKind } from './step.ts';

type None<T extends never> = T;

export type StepsWithoutName = None<Exclude<StepKind, NamedStep>>;
export type NamesWithoutStep = None<Exclude<NamedStep, StepKind>>;
