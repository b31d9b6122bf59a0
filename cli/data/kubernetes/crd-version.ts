import { at, isObject, type JsonObject, listAt } from './json.ts';

const defined = (object: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));

/**
 * The API server stores CustomResourceDefinitions as v1beta1, but has served only v1 since Kubernetes 1.22
 * (`NewCustomResourceDefinitionsServerOptions` and pkg/apis/apiextensions/v1/conversion.go in
 * k8s.io/apiextensions-apiserver). In v1beta1, the settings that all versions share are at the top of the spec.
 */
export function inServedVersion(object: JsonObject): JsonObject {
  if (object.apiVersion !== 'apiextensions.k8s.io/v1beta1' || !isObject(object.spec)) return object;
  const {
    version: _firstVersion,
    validation: schema,
    subresources,
    additionalPrinterColumns,
    selectableFields,
    conversion,
    preserveUnknownFields,
    ...spec
  } = object.spec;
  const versions = listAt(spec, 'versions')
    .filter(isObject)
    .map((own) => {
      const version = { schema, subresources, additionalPrinterColumns, selectableFields, ...own };
      const columns = listAt(version, 'additionalPrinterColumns')
        .filter(isObject)
        .map(({ JSONPath: jsonPath, ...column }) => ({ ...column, jsonPath }));
      return defined({ ...version, additionalPrinterColumns: columns.length === 0 ? undefined : columns });
    });
  const webhook = defined({
    clientConfig: at(conversion, 'webhookClientConfig'),
    conversionReviewVersions: at(conversion, 'conversionReviewVersions'),
  });
  return {
    ...object,
    apiVersion: 'apiextensions.k8s.io/v1',
    spec: defined({
      ...spec,
      versions,
      conversion: isObject(conversion)
        ? { strategy: conversion.strategy, ...(Object.keys(webhook).length > 0 && { webhook }) }
        : undefined,
      preserveUnknownFields: preserveUnknownFields || undefined,
    }),
  };
}
