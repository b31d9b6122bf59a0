import { Lazy } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { acknowledgeWildcards } from '../policies/wildcards.ts';

export interface BackupAccessProps {
  readonly description: string;
  /** Everything that sessions of the role may do, taken together. */
  readonly statements: readonly iam.PolicyStatement[];
}

/**
 * A role that gives nannies and API callers access to the backup bucket. Each session is scoped to one tenant or one
 * object.
 */
export class BackupAccess extends Construct {
  readonly role: iam.Role;
  #issuer: iam.IRole | undefined;

  constructor(scope: Construct, id: string, { description, statements }: BackupAccessProps) {
    super(scope, id);
    // Resolved late, because the function that assumes this role has the role's ARN in its environment.
    const issuer = Lazy.string({ produce: () => this.#issuer?.roleArn });
    this.role = new iam.Role(this, 'Role', { assumedBy: new iam.ArnPrincipal(issuer), description });
    for (const statement of statements) this.role.addToPrincipalPolicy(statement);
    acknowledgeWildcards(this.role, statements);
  }

  /** Sets the only role that may assume this one. */
  assumedBy(role: iam.IRole): void {
    this.#issuer = role;
  }
}
