import type { AlarmsOf } from '../../model/alarm.ts';

/** The result of `TenantAlarms.ensure`. */
export interface Ensured {
  /** How many calls changed something. */
  readonly changed: number;
  /** Some changes have to wait: call again in some minutes. */
  readonly unfinished: boolean;
  /** The names of the wanted metric alarms that are in the state ALARM. */
  readonly firing: readonly string[];
}

/** The tenants' alarms in CloudWatch. An alarm's name identifies its tenant. */
export interface TenantAlarms {
  /** Creates, updates and removes alarms until the tenant has exactly these. Idempotent. `retag` also tags existing ones. */
  ensure(
    tenantId: string,
    wanted: AlarmsOf | undefined,
    options?: { readonly retag?: boolean },
  ): Promise<Ensured>;
  /** Ids of all tenants that have alarms, with or without a record. */
  tenants(): Promise<string[]>;
  /** Ids of the tenants whose alarms notify other topics than the settings name. */
  withOtherTopics(): Promise<string[]>;
}
