import { expect, test } from 'vitest';
import { gp3Performance } from '../../contracts/api/cost/gp3.ts';
import { sizeClasses, sizesInOrder, storageLimitGiB } from '../../contracts/spec/spec.ts';
import { checkEbsPerformance } from '../../local/services/ecs/ebs-performance.ts';
import { fargateSize } from '../../local/services/ecs/fargate.ts';

test.each(sizesInOrder)(
  'Fargate offers the size %s, and gp3 permits its performance on every disk',
  (size) => {
    const { cpu, memory } = sizeClasses[size];
    expect(() => fargateSize(String(cpu), String(memory))).not.toThrow();
    for (let sizeInGiB = 5; sizeInGiB <= storageLimitGiB; sizeInGiB += 1) {
      const volume = { volumeType: 'gp3', sizeInGiB, ...gp3Performance(size, sizeInGiB) } as const;
      expect(() => checkEbsPerformance(volume)).not.toThrow();
    }
  },
);
