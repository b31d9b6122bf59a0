// @module-tag exhaustive

/**
 * One file, because loading aws-cdk-lib, synthesizing and making an engine of CloudFormation's rules takes seconds
 * each: all suites share it.
 */
import './one-engine.ts';
import './suites/stacks.ts';
import './suites/stateful.ts';
import './suites/network.ts';
import './suites/member-task.ts';
import './suites/control-plane.ts';
import './suites/policies.ts';
import './suites/egress.ts';
import './suites/cell-endpoint.ts';
import './suites/accounts.ts';
import './suites/company.ts';
import './suites/existing-vpc.ts';
import './suites/private-api.ts';
import './suites/conventions.ts';
import './suites/authorization.ts';
import './suites/second-site.ts';
import './suites/live-service.ts';
import './suites/lookups.ts';
import './suites/trial.ts';
import './suites/chains.ts';
import './suites/upgrade.ts';
import './suites/permanent-settings.ts';
import './suites/cells.ts';
import './suites/permissions.ts';
import './suites/limits.ts';
import './suites/etcd-tenant.ts';
import './suites/etcd-vpc-endpoint.ts';
import './suites/example.ts';
