import type { ValueDiff, ValueOptions } from '../../client/text/data/documents.ts';
import { diffCaption } from '../../client/text/data/value-texts.ts';
import { Check } from './data-parts.tsx';

/** A value may have megabytes, and a list hundreds of values. */
const shownCharacters = 4_000;
const shownLines = 400;

export type Shown = ValueOptions & { readonly values: boolean };

export const valueWords = ({ values, showManagedFields, showSecrets }: Shown): string[] => [
  ...(values ? ['--values'] : []),
  ...(showManagedFields ? ['--show-managed-fields'] : []),
  ...(showSecrets ? ['--show-secrets'] : []),
];

/** Chooses how much of the values is shown. */
export function ValueChecks(props: {
  readonly label: string;
  readonly shown: Shown;
  readonly onChange: (shown: Shown) => void;
}) {
  const { label, shown, onChange } = props;
  return (
    <>
      <Check label={label} isOn={shown.values} onChange={(values) => onChange({ values })} />
      {shown.values && (
        <>
          <Check
            label="With managedFields"
            isOn={Boolean(shown.showManagedFields)}
            onChange={(showManagedFields) => onChange({ ...shown, showManagedFields })}
          />
          <Check
            label="With the data of Secrets"
            isOn={Boolean(shown.showSecrets)}
            onChange={(showSecrets) => onChange({ ...shown, showSecrets })}
          />
        </>
      )}
    </>
  );
}

/** A binary value or a single line. */
export const Value = ({
  text = '',
  side,
}: {
  readonly text: string | undefined;
  readonly side?: 'Before' | 'After';
}) => (
  <pre class="value" data-side={side}>
    {text === '' ? <small>empty</small> : text.slice(0, shownCharacters)}
    {text.length > shownCharacters && <small> … the CLI prints the whole value</small>}
  </pre>
);

const lineClasses: Readonly<Record<string, string>> = {
  '-': 'is-removed',
  '+': 'is-added',
  '@': 'is-position',
};

export function ValueChange({ diff }: { readonly diff: ValueDiff }) {
  const [caption, lines] = [diffCaption(diff), diff.lines.slice(0, shownLines)];
  const isCut = lines.length < diff.lines.length || lines.some((line) => line.length > shownCharacters);
  return (
    <>
      {caption && <p class="note">{caption}</p>}
      {lines.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
        <pre class="value hunks" tabIndex={0}>
          {lines.map((line, n) => (
            <span key={n} class={lineClasses[line[0]!]}>
              {line.slice(0, shownCharacters)}
            </span>
          ))}
          {isCut && <span class="is-position">… the CLI prints the whole diff</span>}
        </pre>
      )}
    </>
  );
}
