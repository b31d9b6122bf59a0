import { Argument, type Command } from 'commander';
import { examples } from '../../output/help-text.ts';
import { completionFor, type Shell, shells } from '../../terminal/completion.ts';
import type { Define } from '../../terminal/define.ts';

/** @param program with all of its commands */
export function defineCompletion(define: Define, program: Command): void {
  define(
    'completion',
    (command) =>
      command
        .description('print a shell completion script')
        .addArgument(new Argument('<shell>', 'your shell').choices(shells))
        .addHelpText(
          'after',
          examples(
            'completion bash >> ~/.bashrc',
            'completion zsh >> ~/.zshrc',
            'completion fish > ~/.config/fish/completions/nanny.fish',
          ),
        ),
    async ({ world }, _options, shell) => world.output.out(completionFor(shell as Shell, program)),
  );
}
