// The CDK app of the installed package, for `app` in cdk.json. A checkout runs app.ts instead.
import '../dist/js/app.cjs';
