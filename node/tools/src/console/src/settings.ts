// Settings of a topic: what they mean, and how they are read and written; -1 = unlimited.
import { bytes, duration } from './format';

export interface Setting {
  name: string;
  kind: 'time' | 'bytes' | 'percent' | 'cleanup' | 'boolean';
  text: string;
  /** What is shown if the setting has no value. */
  unset?: string;
  /** It can only be set when the topic is created. */
  fixed?: boolean;
}

export const SETTINGS: Setting[] = [
  { name: 'retention.time', kind: 'time', text: 'Minimum time that events are kept: 7d, unlimited' },
  { name: 'retention.bytes', kind: 'bytes', text: 'Minimum size that is kept of each partition: 10GiB, unlimited' },
  { name: 'local.time', kind: 'time', text: 'Older events are only in the backup, and stay readable: 6h', unset: 'unlimited' },
  { name: 'local.bytes', kind: 'bytes', text: 'Size of each partition that stays on the nodes: 10GiB', unset: 'unlimited' },
  { name: 'cleanup', kind: 'cleanup', text: 'By age and size (delete), the last of each key (compact), or both' },
  { name: 'compaction.lag.min', kind: 'time', text: 'Minimum age of an event before it is compacted' },
  { name: 'compaction.lag.max', kind: 'time', text: 'Maximum time that an event waits for compaction' },
  { name: 'compaction.dirty.percent', kind: 'percent', text: 'Compaction starts when this share of a partition is new' },
  { name: 'tombstone.retention', kind: 'time', text: 'Time that a tombstone is kept' },
  { name: 'compress', kind: 'boolean', text: 'The leader compresses batches that arrive uncompressed: true, false' },
  { name: 'message.bytes.max', kind: 'bytes', text: 'Largest event, or record batch of a Kafka client: 100KiB', unset: 'batch.max-bytes' },
  { name: 'log.append.time', kind: 'boolean', text: 'New events get the broker’s time as their timestamp: true, false', unset: 'false' },
  { name: 'retention.paused', kind: 'boolean', text: 'No events are removed; a restore sets it: true, false' },
  { name: 'schedule.paused', kind: 'boolean', text: 'Scheduled events wait; a restore may set it: true, false', unset: 'false' },
  { name: 'backup', kind: 'boolean', text: 'The cluster’s backup includes the topic; set at creation', fixed: true },
];

const TIMES: Record<string, number> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 };
const SIZES: Record<string, number> = { '': 1, B: 1, KIB: 2 ** 10, MIB: 2 ** 20, GIB: 2 ** 30, TIB: 2 ** 40 };

/** Formats a value for display. */
export function shown(setting: Setting, value: string | number | undefined): string {
  if (value === undefined) return setting.unset ?? '';
  if (typeof value === 'string') return value;
  if (value < 0) return 'unlimited';
  switch (setting.kind) {
    case 'time':
      return duration(value);
    case 'bytes':
      return bytes(value);
    default:
      return setting.kind === 'percent' ? `${value} %` : String(value);
  }
}

/** Parses a value for the API; null = not understood. */
export function parsed(setting: Setting, text: string): string | number | null {
  const word = text.trim();
  if (setting.kind === 'cleanup') return /^(delete|compact|both)$/.test(word) ? word : null;
  if (setting.kind === 'boolean') return /^(true|false)$/.test(word) ? word : null;
  if (word === 'unlimited') return setting.kind === 'percent' ? null : -1;
  if (setting.kind === 'percent') return /^\d{1,3}\s*%?$/.test(word) ? parseInt(word, 10) : null;
  const parts = /^(\d+)\s*([A-Za-z]*)$/.exec(word);
  if (!parts) return null;
  const unit = parts[2] ?? '';
  const factor = setting.kind === 'time' ? TIMES[unit] : SIZES[unit.toUpperCase()];
  return factor === undefined ? null : Number(parts[1]) * factor;
}
