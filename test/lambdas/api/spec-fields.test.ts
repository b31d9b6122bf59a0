import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { changedFields, readSpec, withFields } from '../../../contracts/api/requests/spec-input.ts';
import {
  defaultOf,
  type FieldName,
  fieldsOfSpec,
  specFields,
  type TenantSpec,
  tenantSpecSchema,
} from '../../../contracts/spec/spec.ts';
import { readRequest } from '../../../lambdas/functions/tenant-resource/request.ts';
import { valuesOf } from '../../released/values-of.ts';

/**
 * Each field of the table in contracts/spec/spec.ts, with any value that it may have, on its way from a request or
 * a template into the record. A new field is covered without a change here.
 */
const versions = { default: '3.6.18', offered: ['3.6.15', '3.6.18'] };
const read = (spec: object) => readSpec(spec, versions);
const { spec: usual } = read({});

const valuesOfField = (name: FieldName, schema: z.ZodType): fc.Arbitrary<unknown> =>
  name === 'version' ? fc.constant('3.6.15') : valuesOf(z.toJSONSchema(schema));

const patched = (spec: TenantSpec, sent: object): TenantSpec => {
  const wanted = read(sent);
  return withFields(spec, wanted, changedFields(wanted.input, spec));
};

/** "All scalars are strings": CloudFormation's conversion of the properties of a custom resource. */
const throughTemplate = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value), (_key, item) =>
    typeof item === 'number' || typeof item === 'boolean' ? String(item) : item,
  );

const fromTemplate = (Spec: unknown, former?: unknown) => {
  const properties = { TenantId: 'acme', SecretArn: 'arn', User: 'root', CredentialsDays: '90' };
  const event = {
    ResponseURL: 'https://answer',
    StackId: 'stack',
    RequestId: 'request',
    LogicalResourceId: 'Tenant',
    ResourceType: 'Custom::EtcdTenant',
    ResourceProperties: { ...properties, Spec },
  };
  return readRequest(
    former === undefined
      ? { ...event, RequestType: 'Create' }
      : {
          ...event,
          RequestType: 'Update',
          PhysicalResourceId: 'acme',
          OldResourceProperties: { ...properties, Spec: former },
        },
  ).ask.wanted.spec;
};

describe.each(fieldsOfSpec)('the field %s', (name, { schema, clearable }) => {
  const each = (check: (value: unknown) => void): void => {
    void fc.assert(fc.property(valuesOfField(name, schema), check), { numRuns: 50 });
  };

  test('is stored as requested, for a new tenant and for an existing one', () => {
    each((value) => {
      for (const spec of [read({ [name]: value }).spec, patched(usual, { [name]: value })]) {
        expect(spec[name]).toEqual(value);
        expect(tenantSpecSchema.parse(spec)).toEqual(spec);
      }
    });
  });

  test('is unchanged when a request omits it or repeats its value', () => {
    each((value) => {
      const spec = { ...usual, [name]: value } as TenantSpec;
      expect(patched(spec, {})).toEqual(spec);
      expect(changedFields(read({ [name]: value }).input, spec)).toEqual([]);
      const other = name === 'recovery' ? { unreachableSeconds: 33 } : { recovery: 'approve' };
      expect(patched(spec, other)).toEqual({ ...spec, ...other });
    });
  });

  test(`${clearable ? 'goes' : 'does not go'} away with null, and the record can be read`, () => {
    each((value) => {
      const spec = { ...usual, [name]: value } as TenantSpec;
      const { problems } = read({ [name]: null });
      expect(problems.map(({ field }) => field)).toEqual(clearable ? [] : [`spec.${name}`]);
      const next = patched(spec, { [name]: null });
      expect(next).toEqual(clearable ? { ...usual, [name]: undefined } : spec);
      expect(tenantSpecSchema.parse(next)).toEqual(next);
    });
  });

  test('keeps its value through a CloudFormation template, even if a text looks like a number', () => {
    each((value) => {
      const texts = ['1234', 'true'].map((text) =>
        JSON.parse(JSON.stringify(value), (_key, item) => (typeof item === 'string' ? text : item)),
      );
      for (const each of texts.filter((text) => schema.safeParse(text).success))
        expect(fromTemplate(throughTemplate({ [name]: each }))).toEqual({ [name]: each });
    });
  });

  test('keeps its value through a CloudFormation template, and gets its default when the template drops it', () => {
    each((value) => {
      const stated = throughTemplate({ [name]: value });
      expect(fromTemplate(stated)).toEqual({ [name]: value });
      const dropped = fromTemplate({}, stated);
      const isKept = ['version', 'users'].includes(name) || 'formerDefault' in specFields[name];
      expect(dropped).toEqual(isKept ? {} : { [name]: clearable ? null : defaultOf(name) });
      expect(read(dropped).problems).toEqual([]);
    });
  });
});

test('the table gives exact types', () => {
  const spec: TenantSpec = usual;
  // @ts-expect-error: there is no such size
  spec.size satisfies 'huge';
  spec.maintenanceWindow satisfies { start: string } | undefined;
  spec.members satisfies 1 | 3 | 5;
});
