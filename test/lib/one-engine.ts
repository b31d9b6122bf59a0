/**
 * The CDK checks templates with an engine of CloudFormation's rules. Whenever an app has a resource type that the
 * engine was not made for, the CDK makes another one, which takes seconds (aws-cdk-lib,
 * cloudformation-validate-plugin.js). The tests instead share one engine that has every rule.
 */
import { readFileSync } from 'node:fs';
import { CloudFormationValidatePlugin } from 'aws-cdk-lib';

const index = new URL('core/lib/validation/rules/index.generated.json', import.meta.resolve('aws-cdk-lib'));
const rules: { types: string[] | null }[] = JSON.parse(readFileSync(index, 'utf8')).rules;
const plugin = CloudFormationValidatePlugin._singletonInstance();
const engine = plugin.initializeEngine(new Set(rules.flatMap(({ types }) => types ?? [])));
plugin.initializeEngine = () => engine;
