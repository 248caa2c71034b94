// A state in colour, symbol and word: never in colour alone.
import type { ComponentChildren } from 'preact';

export type Tone = 'ok' | 'warn' | 'bad' | 'calm';

const SYMBOLS: Record<Tone, string> = { ok: '✓', warn: '!', bad: '✗', calm: '·' };

export function Status({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <span class={`status ${tone}`}>
      <span class="symbol" aria-hidden="true">
        {SYMBOLS[tone]}
      </span>
      {children}
    </span>
  );
}

/** A group without members is a warning only if it has lag. */
export function groupTone(state: string, fallingBehind: boolean | null, lagEvents: number | null): Tone {
  if (state === 'rebalancing') return 'warn';
  if (state === 'empty') return lagEvents ? 'warn' : 'calm';
  return fallingBehind ? 'warn' : 'ok';
}
