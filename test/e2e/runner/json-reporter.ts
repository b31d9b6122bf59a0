import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { JsonReporter, type JsonTestResults, type SerializedError, type TestModule } from 'vitest/node';
import { errorSeparator } from './results.ts';

/**
 * Vitest's JSON report, with every error that fails no test in the `message` of its file. Vitest 5.1.1 puts only the first
 * error of a file's own hooks there, and omits hooks inside `describe` and unhandled errors (JsonReporter.onTestRunEnd).
 */
export default class CompleteJsonReporter extends JsonReporter {
  override async onTestRunEnd(
    modules: readonly TestModule[],
    unhandled: readonly SerializedError[] = [],
  ): Promise<void> {
    await super.onTestRunEnd(modules);
    const { root, outputFile } = this.ctx.config;
    const name = typeof outputFile === 'string' ? outputFile : outputFile?.json;
    if (name === undefined) return;
    const path = resolve(root, name);
    const report: JsonTestResults = JSON.parse(readFileSync(path, 'utf8'));
    for (const file of report.testResults) {
      const ofHooks = modules
        .filter(({ moduleId }) => moduleId === file.name)
        .flatMap((module) => [module, ...module.children.allSuites()])
        .flatMap((suite) => suite.errors());
      const ofFile = unhandled.filter((error) => (error.VITEST_TEST_PATH ?? file.name) === file.name);
      file.message = [...ofHooks, ...ofFile].map(({ message }) => message).join(errorSeparator);
    }
    writeFileSync(path, JSON.stringify(report));
  }
}
