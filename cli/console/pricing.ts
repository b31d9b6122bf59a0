import type { Pricing } from '../../console/model/wire.ts';
import { hoursPerMonth, prices, pricesRegion } from '../../contracts/api/cost/prices.ts';
import { type SizeClass, sizeClasses } from '../../contracts/spec/spec.ts';
import { soleMemberNotice } from '../cost/sole-member.ts';

/** Resources and Fargate price of each size class, from the price list of `nanny cost`. */
export const pricing: Pricing = {
  region: pricesRegion,
  sizes: Object.entries(sizeClasses).map(([size, { cpu, memory }]) => {
    const [vcpu, memoryGiB] = [cpu / 1024, memory / 1024];
    const usdPerHour = vcpu * prices.fargateVcpu.usd + memoryGiB * prices.fargateMemory.usd;
    const soleMember = soleMemberNotice(size as SizeClass);
    return { size, vcpu, memoryGiB, usdPerMonth: usdPerHour * hoursPerMonth, soleMember };
  }),
};
