import { describe, expect, test } from 'vitest';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { type SizeClass, sizeClasses } from '../../../../contracts/spec/spec.ts';
import { actOn, adviseSize, type HourlyLoad } from '../../../../lambdas/features/1-cluster/sizing/plan.ts';

const now = new Date('2026-11-28T12:00:00Z');
const mib = 1024 ** 2;
const long = new Date(now.getTime() - 30 * 24 * hourMs);

/** Hours of the past, the newest first: CPU in percent, and whatever else differs. */
const hours = (cpu: readonly number[], more: Partial<HourlyLoad> = {}): HourlyLoad[] =>
  cpu.map((cpuPercent, index) => ({
    at: new Date(now.getTime() - (index + 1) * hourMs),
    cpuPercent,
    memoryPercent: 20,
    dbSizeBytes: 50 * mib,
    ...more,
  }));
const steady = (cpu: number, more: Partial<HourlyLoad> = {}) => hours(Array(24).fill(cpu), more);
const advise = (size: SizeClass, load: readonly HourlyLoad[], since: Date | undefined = long) =>
  adviseSize(size, load, now, since);

describe('the recommended size', () => {
  test('stays where the load fits', () => {
    expect(advise('small', steady(60))).toEqual({
      recommended: 'small',
      reason: 'fits (CPU 60 %, memory 20 %)',
    });
  });

  test('grows after three full hours, to the class that the load fills to 60 % at most', () => {
    expect(advise('small', steady(80)).recommended).toBe('medium');
    expect(advise('micro', steady(100)).recommended).toBe('small');
    expect(advise('micro', hours([100, 100, 100])).recommended).toBe('small');
    expect(advise('micro', hours([100, 100, 70, 100])).recommended).toBe('micro');
    expect(advise('micro', hours([100, 100])).recommended).toBe('micro');
  });

  test('does not count the hour that has just begun as one of the three', () => {
    const begun = (cpuPercent: number) => ({
      ...hours([cpuPercent])[0]!,
      at: new Date(now.getTime() - 60_000),
    });
    expect(advise('micro', [begun(100), ...hours([100, 100])]).recommended).toBe('micro');
    expect(advise('micro', [begun(1), ...hours([100, 100, 100])]).recommended).toBe('small');
  });

  test('grows by memory as well, and stays at the largest', () => {
    expect(advise('small', steady(5, { memoryPercent: 90 })).recommended).toBe('medium');
    expect(advise('4xlarge', steady(99))).toMatchObject({
      recommended: '4xlarge',
      reason: expect.stringContaining('no larger'),
    });
  });

  test('grows at once when the database needs more memory than there is', () => {
    const load = hours([5], { dbSizeBytes: 1_200 * mib });
    expect(advise('small', load)).toEqual({
      recommended: 'medium',
      reason: 'a database of 1200 MiB needs more than 1024 MiB of memory',
      lacks: ['memory'],
    });
    expect(advise('micro', hours([5], { dbSizeBytes: 6_000 * mib })).recommended).toBe('xlarge');
  });

  test('shrinks by one class, when a whole day would have fitted far below', () => {
    expect(advise('large', steady(10)).recommended).toBe('medium');
    expect(advise('large', hours([...Array(23).fill(10), 40])).recommended).toBe('large');
    // Too many hours of the day are unknown.
    expect(advise('large', hours(Array(15).fill(10))).recommended).toBe('large');
  });

  test('never goes below what the database needs', () => {
    expect(advise('medium', steady(1, { dbSizeBytes: 900 * mib, memoryPercent: 1 })).recommended).toBe(
      'medium',
    );
    expect(advise('medium', steady(1, { dbSizeBytes: 100 * mib, memoryPercent: 1 })).recommended).toBe(
      'small',
    );
  });

  test('ignores metrics from another size', () => {
    const changed = new Date(now.getTime() - 2 * hourMs);
    expect(advise('small', steady(90), changed).recommended).toBe('small');
  });

  test('is absent without metrics, and says so', () => {
    for (const load of [[], steady(90, { cpuPercent: undefined }), steady(90, { dbSizeBytes: undefined })]) {
      const advice = advise('small', load);
      expect(advice.recommended).toBeUndefined();
      expect(advice.reason).toMatch(/no metrics/);
    }
    // Metrics that are hours old do not count.
    const old = steady(90).map((hour) => ({ ...hour, at: new Date(hour.at.getTime() - 10 * hourMs) }));
    expect(advise('small', old).recommended).toBeUndefined();
  });
});

describe('the sizes mini, 2xlarge and 4xlarge', () => {
  test('are recommended like the others', () => {
    for (const [size, load, suggested] of [
      ['xlarge', steady(99), '2xlarge'],
      ['xlarge', steady(50, { dbSizeBytes: 7_000 * mib }), '2xlarge'],
      ['small', steady(10, { memoryPercent: 40 }), 'mini'],
    ] as const) {
      expect(adviseSize(size, load, now, long).recommended).toBe(suggested);
    }
  });

  test('are skipped if they have no more of the resource that is short', () => {
    const [cpu, memory] = [steady(90), steady(5, { memoryPercent: 90 })];
    const recommended = (size: SizeClass, load: HourlyLoad[]) =>
      adviseSize(size, load, now, long).recommended;
    expect([recommended('micro', cpu), recommended('micro', memory)]).toEqual(['small', 'mini']);
    expect([recommended('mini', cpu), recommended('mini', memory)]).toEqual(['small', 'medium']);
  });

  test('do not make autoscale pay for a size that has no more of the resource that is short', () => {
    const spec = { size: 'mini', autoscale: { min: 'mini', max: 'small' } } as const;
    const action = (load: HourlyLoad[]) =>
      actOn(advise('mini', load), { spec, sizing: undefined, isIdle: true }, now);
    expect(action(steady(5, { memoryPercent: 90 }))).toEqual({
      not: 'autoscale allows at most small, and the load needs at least medium',
    });
    expect(action(steady(90, { memoryPercent: 90 }))).toEqual({ to: 'small' });
  });
});

describe('a load that flaps', () => {
  /**
   * Simulates a week hour by hour and follows each advice. The load is given in vCPU, so its percentage depends on the
   * size.
   */
  function week(vcpus: (hour: number) => number, start: SizeClass): SizeClass[] {
    const sizes: SizeClass[] = [start];
    let since = new Date(0);
    let size = start;
    const seen: { at: Date; used: number }[] = [];
    for (let hour = 0; hour < 7 * 24; hour++) {
      const at = new Date(Date.UTC(2026, 10, 1) + hour * hourMs);
      seen.push({ at, used: vcpus(hour) });
      const load = seen.slice(-25).map(({ at: begun, used }) => ({
        at: begun,
        cpuPercent: Math.min(100, (used / (sizeClasses[size].cpu / 1024)) * 100),
        memoryPercent: 20,
        dbSizeBytes: 50 * mib,
      }));
      const { recommended } = adviseSize(size, load, new Date(at.getTime() + hourMs), since);
      if (recommended === undefined || recommended === size) continue;
      size = recommended;
      since = new Date(at.getTime() + hourMs);
      sizes.push(size);
    }
    return sizes;
  }

  test('up and down each hour, or by day and night, changes the size once at most', () => {
    expect(week((hour) => (hour % 2 === 0 ? 0.48 : 0.02), 'small')).toEqual(['small']);
    expect(week((hour) => (hour % 24 < 10 ? 0.48 : 0.02), 'small')).toEqual(['small', 'medium']);
    for (let period = 2; period <= 40; period++)
      for (const high of [0.2, 0.48, 0.9]) {
        const sizes = week((hour) => (hour % period < period / 2 ? high : 0.02), 'small');
        const turns = sizes.slice(1).filter((size, index) => sizes.indexOf(size) < index);
        // If the load stays for most of a day, it is a new load and not a flapping one.
        if (period < 40) expect([period, high, turns]).toEqual([period, high, []]);
      }
  });

  test('a load that has gone permanently shrinks the size by one class a day', () => {
    expect(week((hour) => (hour < 10 ? 1.8 : 0.05), 'large')).toEqual([
      'large',
      'xlarge',
      'large',
      'medium',
      'small',
      'mini',
      'micro',
    ]);
  });
});

describe('autoscale', () => {
  const spec = {
    size: 'small' as SizeClass,
    autoscale: { min: 'small' as SizeClass, max: 'large' as SizeClass },
  };
  const to = (recommended: SizeClass | undefined) => ({ ...(recommended && { recommended }), reason: '' });
  const idle = { spec, sizing: undefined, isIdle: true };
  const changedAt = (hoursAgo: number) => ({
    at: now.toISOString(),
    reason: '',
    size: 'small' as SizeClass,
    since: now.toISOString(),
    changedAt: new Date(now.getTime() - hoursAgo * hourMs).toISOString(),
  });

  test('follows the advice within its bounds', () => {
    expect(actOn(to('medium'), idle, now)).toEqual({ to: 'medium' });
    expect(actOn(to('xlarge'), idle, now)).toEqual({ to: 'large' });
    expect(actOn(to('micro'), idle, now)).toEqual({ not: 'autoscale allows small..large, not micro' });
    expect(actOn(to('small'), idle, now)).toEqual({ not: 'the size fits' });
  });

  test('is off unless it is asked for', () => {
    expect(actOn(to('medium'), { ...idle, spec: { size: 'small' } }, now)).toEqual({
      not: 'autoscale is off',
    });
  });

  test('does nothing without advice', () => {
    expect(actOn(to(undefined), idle, now)).toEqual({ not: 'there are not enough metrics' });
  });

  test('waits for the cool-down, for a busy tenant and for the maintenance window', () => {
    expect(actOn(to('medium'), { ...idle, sizing: changedAt(5) }, now)).toMatchObject({
      not: expect.stringContaining('6 hours'),
    });
    expect(actOn(to('medium'), { ...idle, sizing: changedAt(7) }, now)).toEqual({ to: 'medium' });
    expect(actOn(to('medium'), { ...idle, isIdle: false }, now)).toMatchObject({
      not: expect.stringContaining('busy'),
    });
    const maintenanceWindow = { days: ['sun' as const], start: '03:30', minutes: 60 };
    expect(actOn(to('medium'), { ...idle, spec: { ...spec, maintenanceWindow } }, now)).toEqual({
      not: 'its maintenance window opens at 2026-11-29T03:30:00.000Z',
    });
  });

  test('never shrinks a cluster below what the load needs, even if its bounds are lower', () => {
    const small = {
      ...spec,
      size: 'large' as SizeClass,
      autoscale: { min: 'micro' as SizeClass, max: 'small' as SizeClass },
    };
    expect(actOn(to('large'), { ...idle, spec: small }, now)).toMatchObject({
      not: expect.stringContaining('needs at least'),
    });
    expect(actOn(to('micro'), { ...idle, spec: small }, now)).toEqual({ to: 'micro' });
  });
});
