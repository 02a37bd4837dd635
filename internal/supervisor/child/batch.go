package child

import (
	"context"
	"time"
)

const (
	// maxBatch is the largest number of wake-ups whose output is copied together. A deep pipe has as much room for each
	// of them as a wide pipe has for one.
	maxBatch = deepSize / wideSize
	// batchTime is the longest time for which output stays in the pipe, unless the daemon is short of CPU.
	batchTime = 10 * time.Millisecond
	// gapWeight is the number of wake-ups over which batcher.gap is averaged.
	gapWeight = 8
)

// A batcher lets a copier leave a few short writes in the pipe, and copy them together. A wake-up without a system call
// is cheap, because the first call of an idle Go program also wakes the runtime's monitor thread.
//
// A batcher counts wake-ups, and never pauses. A program that does not wait at a full pipe can write any amount during
// a pause. But each of its writes wakes the copier, so a burst completes the batch at once.
//
// Invariants:
//
//   - Output that waits is still in the pipe, and the pipe has at least as much room left as it would without batches.
//   - The alarm makes the actor read an incomplete batch within batchTime.
//   - Every job other than a copier's begins with Actor.collectBatch, so it finds the logs as they would be without
//     batches.
//
// A batcher belongs to the copier's goroutine, and to the jobs for which that goroutine waits.
type batcher struct {
	// delay is batchTime, except in tests.
	delay time.Duration
	// size is how many wake-ups the current batch may have. Sizes below 2 turn batches off.
	size int
	// plannedAt is when the last batch began. The alarm rings no earlier than delay after that time.
	plannedAt time.Time
	// wakeUps and bytes count the wake-ups and the copied bytes since the pipe was last found empty.
	wakeUps, bytes int
	// writeSize is the mean number of bytes for a wake-up in the last copy.
	writeSize int
	// gap is a moving average of the time between wake-ups, the last of which was at wokenAt.
	gap     time.Duration
	wokenAt time.Time
	// refusedAt is when the copier last failed to get a deep pipe or an alarm.
	refusedAt time.Time
	// alarm is nil until the first batch.
	alarm *alarm
}

func newBatcher(delay time.Duration) batcher { return batcher{delay: delay, gap: 2 * delay} }

// postpones counts a wake-up, and reports whether its output may stay in the pipe. It makes no system call.
func (b *batcher) postpones(now time.Time) bool {
	b.gap += (min(now.Sub(b.wokenAt), 2*b.delay) - b.gap) / gapWeight
	b.wokenAt = now
	b.wakeUps++
	// Output cannot rely on an alarm that has rung. A batch ends one gap earlier, so a steady stream needs no alarm.
	if b.wakeUps < b.size && now.Sub(b.plannedAt) < b.delay-b.maxGap() {
		return true
	}
	b.size = 0
	return false
}

// maxGap returns the largest mean time between wake-ups at which batches are formed.
func (b *batcher) maxGap() time.Duration { return b.delay / 4 }

// endCopy begins a new count, and returns the size of batches that suits the recent writes. A batch should stay well
// below maxUnbuffered, so that the copier can write it to any log.
func (b *batcher) endCopy() (size int) {
	if b.bytes > 0 {
		b.writeSize = b.bytes / max(b.wakeUps, 1)
	}
	b.wakeUps, b.bytes = 0, 0
	if b.gap > b.maxGap() {
		return 0
	}
	return min(maxBatch, maxUnbuffered/2/max(b.writeSize, 1))
}

// canWait reports whether a short delay of the stream's output would change neither a recorded time nor the order of
// the child's lines.
//
// Only stdout can wait, because the actor reads it before stderr. If the logs of both streams may block, two goroutines
// write them, so a line of stderr could overtake the batch that was read before it.
func (o *output) canWait() bool {
	if o.stream != Stdout || o.lines != nil || o.hasEvents {
		return false
	}
	stderr := o.session.outputs[Stderr]
	return stderr == nil || !o.log.mayBlock() || !stderr.log.mayBlock()
}

// planBatch decides whether the next writes form a batch. It runs in the job that has found the pipe empty.
func (c *copier) planBatch() {
	o, b, now := c.out, &c.batcher, time.Now()
	if size := b.endCopy(); size > 1 && o.canWait() && now.Sub(b.refusedAt) > busyInterval {
		if limit := c.prepareBatch(); limit > 0 {
			b.size, b.plannedAt = min(size, limit), now
			o.actor.batching.Store(o)
			return
		}
		b.refusedAt = now
	}
	o.actor.batching.CompareAndSwap(o, nil)
	if now.Sub(b.plannedAt) > busyInterval {
		c.child.endDeep(o.stream)
	}
}

// prepareBatch makes the pipe deep and sets the alarm. It returns the number of wake-ups for which the pipe has room,
// or 0 if there can be no batch.
func (c *copier) prepareBatch() (limit int) {
	o, b := c.out, &c.batcher
	if !wakesForEachWrite() {
		return 0
	}
	limit = c.child.deepen(o.stream) / wideSize
	if limit > 0 && b.alarm == nil {
		b.alarm, _ = newAlarm(func() { o.session.Ready(o.stream) }) // After a failure, lines are copied one by one.
	}
	if limit == 0 || b.alarm == nil || b.alarm.set(b.delay) != nil {
		return 0
	}
	return limit
}

// collectBatch logs the output that waits in a pipe for the end of its batch.
func (a *Actor) collectBatch() {
	if o := a.batching.Load(); o != nil {
		o.session.readStreams(1 << o.stream)
	}
}

// CollectOutput logs the output that waits for the end of a batch. Call it before reading a log file. It returns at
// once unless the child writes hundreds of lines a second, and gives up if the disk or the actor hangs.
func (a *Actor) CollectOutput() {
	if a.batching.Load() == nil {
		return
	}
	_ = a.Ping(WithBusyTimeout(context.Background(), diskTimeout)) // After a failure, the file is read as it is.
}
