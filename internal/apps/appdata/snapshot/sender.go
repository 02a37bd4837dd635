package snapshot

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// A Sender sends data to a Receiver. After an error, the transfer must begin again with a new Receiver.
type Sender struct {
	// Request carries a body to Receiver.Handle exactly once, and returns the result. The bodies are not encrypted.
	Request func(ctx context.Context, body []byte) ([]byte, error)
	// Cache is the path of a file that saves fetching the receiver's index. The file may be missing or outdated.
	// Temporary files are created beside it.
	Cache string
	// Progress, if not nil, often receives the number of the data's bytes that are done.
	Progress func(done int64)
}

// A Result describes a successful transfer.
type Result struct {
	Time      time.Time // The receiver has all writes that preceded Time.
	Bytes     int64     // Bytes is the total size of the files.
	Sent      int64     // Sent counts the bytes of the requests and responses.
	Unchanged bool      // Unchanged means that the receiver's Base is current, and that its Dir was not created.
}

// Presend sends the files of a running app without pausing it, so that little is left for SendStopped.
func (s Sender) Presend(ctx context.Context, source Source) (Result, error) {
	return s.run(ctx, func(t *transfer) error { return source.scanLive(ctx, t.sendScan) })
}

// SendStopped completes a transfer with the files of an app that has no processes.
func (s Sender) SendStopped(ctx context.Context, source Source) (Result, error) {
	source.Pause = nil
	return s.run(ctx, func(t *transfer) error { return source.scanPaused(ctx, t.sendScan) })
}

// Copy takes a snapshot and sends it, unless the data equals the receiver's Base. Only the files that have changed
// take space in source.Work.
func (s Sender) Copy(ctx context.Context, source Source) (Result, error) {
	return s.run(ctx, func(t *transfer) error { return t.copyChanges(ctx, source) })
}

func (t *transfer) copyChanges(ctx context.Context, source Source) (err error) {
	if t.remote.file != nil {
		t.result.Unchanged, err = source.matchesIndex(ctx, &t.remote)
	}
	if err != nil || t.result.Unchanged {
		return err
	}
	snapshot, err := t.takeChanges(ctx, source)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	return t.sendSnapshot(ctx, snapshot)
}

// A transfer is the state of one call of a Sender.
type transfer struct {
	Sender
	work   string
	remote index  // remote is the receiver's index.
	batch  record // batch holds the instructions for the next request.
	done   int64  // done is the highest progress that was reported.
	result Result
}

func (s Sender) run(ctx context.Context, send func(*transfer) error) (Result, error) {
	t := &transfer{Sender: s, work: filepath.Dir(s.Cache), result: Result{Time: time.Now()}}
	defer t.remote.close()
	sum, err := t.call(ctx, opQuery, 0, nil)
	if err != nil {
		return Result{}, err
	}
	t.remote, _ = openIndex(s.Cache)
	cached := t.remote.sum
	if isZero(sum) {
		t.remote.close()
	} else if !bytes.Equal(sum, cached[:]) {
		err = t.fetchIndex(ctx)
	}
	if err == nil {
		err = send(t)
	}
	if err != nil {
		return Result{}, err
	}
	if t.remote.sum != cached {
		t.remote.save(s.Cache) // After a failure, the next transfer fetches the index.
	}
	t.result.Bytes = t.remote.Bytes
	return t.result, nil
}

func (t *transfer) fetchIndex(ctx context.Context) error {
	t.remote.close()
	temp, err := newTempIndex(t.work)
	if err != nil {
		return err
	}
	for offset := int64(0); ; {
		part, err := t.call(ctx, opFetch, offset, nil)
		if err == nil {
			_, err = temp.Write(part)
		}
		if err != nil {
			temp.file.Close()
			return err
		}
		if len(part) == 0 {
			t.remote, err = loadIndex(temp.file)
			return err
		}
		offset += int64(len(part))
	}
}

// takeChanges takes a snapshot of what the receiver lacks. If that is everything, or too much for the local disk,
// the live files are sent first.
func (t *transfer) takeChanges(ctx context.Context, source Source) (*Snapshot, error) {
	if err := os.MkdirAll(source.Work, 0o700); err != nil {
		return nil, err
	}
	if err := source.Reserve.check(source.Work, 0); err != nil {
		return nil, err
	}
	if t.remote.file != nil {
		snapshot, err := takeChanges(ctx, source, &t.remote)
		if !errors.Is(err, ErrNoSpace) {
			return snapshot, err
		}
	}
	pass, err := newScan(source)
	if err == nil {
		err = t.sendScan(ctx, pass)
	}
	if err != nil {
		return nil, err
	}
	return takeChanges(ctx, source, &t.remote)
}

// An entrySink receives an entry, and a function that reads its content.
type entrySink func(e entry, read func(visitor) error) error

func (t *transfer) sendScan(ctx context.Context, pass *scan) error {
	end := int64(opEnd)
	if pass.isFinal {
		end = opCommit
	}
	return t.sendPass(ctx, end, func(send entrySink) error {
		return pass.walk(ctx, func(f *liveFile) error {
			return send(f.entry, func(visit visitor) error { return pass.read(ctx, f, visit) })
		})
	})
}

func (t *transfer) sendSnapshot(ctx context.Context, s *Snapshot) error {
	t.result.Time = s.Time
	return t.sendPass(ctx, opCommit, func(send entrySink) error {
		return s.index.forEach(func(e entry) error {
			return send(e, func(visit visitor) error { return s.content.read(ctx, e, visit) })
		})
	})
}

// sendPass sends the differences between the entries of list and the receiver's index. It finishes with the operation
// in end, which is opEnd or opCommit.
func (t *transfer) sendPass(ctx context.Context, end int64, list func(entrySink) error) error {
	known := t.remote.newCursor()
	remove := func(e entry) error { return t.queue(ctx, opDelete, 0, []byte(e.Path)) }
	var done int64
	next, err := buildIndex(t.work, func(write func(entry) error) error {
		return list(func(e entry, read func(visitor) error) error {
			old, err := known.seek(e.Path, remove)
			if err != nil {
				return err
			}
			e = entry{Entry: e.Entry, stamp: e.stamp}
			e.hashes, err = t.sendEntry(ctx, e, old, read, done)
			if err == errVanished && old.Path != "" {
				return cmp.Or(remove(old), err)
			}
			if err != nil {
				return err
			}
			done += e.Size
			t.reportProgress(done)
			return write(e)
		})
	})
	if err == nil {
		err = known.drain(remove)
	}
	if err == nil {
		_, err = t.call(ctx, end, 0, next.sum[:])
	}
	t.remote.replace(next)
	return err
}

// sendEntry sends how e differs from old, and returns the hashes of e. done is the progress before this entry.
func (t *transfer) sendEntry(ctx context.Context, e, old entry, read func(visitor) error, done int64) ([]byte, error) {
	if e.isUnchangedSince(old) {
		return old.hashes, nil
	}
	if e.Size > maxSentFile {
		return nil, fmt.Errorf("%s is larger than %d TB", e.Path, maxSentFile>>40)
	}
	put := sync.OnceValue(func() error { return t.queue(ctx, opPut, 0, e.appendTo(nil)) })
	hashes := make([]byte, 0, e.countBlocks()*hashSize)
	sendBlocks := e.splitBlocks(func(n int64, block []byte) error {
		hash := hashBlock(block)
		hashes = append(hashes, hash[:]...)
		if old.blockSize() == e.blockSize() && old.hasBlock(n, hash) {
			return nil
		}
		if err := put(); err != nil {
			return err
		}
		if isZero(block) {
			block = nil
		}
		return t.queue(ctx, opBlock, n, block)
	})
	var err error
	if e.Kind == datafile.File {
		err = read(func(offset int64, data []byte) error {
			t.reportProgress(done + offset)
			return sendBlocks(offset, data)
		})
	}
	if err == nil && (e.Entry != old.Entry || e.stamp != old.stamp) {
		err = put()
	}
	return hashes, err
}

func (t *transfer) reportProgress(done int64) {
	if t.Progress != nil && done > t.done {
		t.done = done
		t.Progress(done)
	}
}

// queue adds an instruction to the batch. It first sends the batch if the instruction does not fit.
func (t *transfer) queue(ctx context.Context, op, number int64, data []byte) error {
	if len(t.batch)+3*binary.MaxVarintLen64+len(data) > MaxBody {
		if _, err := t.flush(ctx); err != nil {
			return err
		}
		t.batch = make(record, 0, MaxBody)
	}
	t.batch = t.batch.addInstruction(op, number, data)
	return nil
}

// call sends the batch and one more instruction, and returns the result.
func (t *transfer) call(ctx context.Context, op, number int64, data []byte) ([]byte, error) {
	if err := t.queue(ctx, op, number, data); err != nil {
		return nil, err
	}
	return t.flush(ctx)
}

func (t *transfer) flush(ctx context.Context) ([]byte, error) {
	response, err := t.Request(ctx, t.batch)
	t.result.Sent += int64(len(t.batch) + len(response))
	t.batch = nil // An HTTP transport may still read the body.
	return response, err
}
