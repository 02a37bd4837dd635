package snapshot

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
)

var errEnded = errors.New("the transfer has ended")

// A Receiver stores the data of one transfer. Its methods may be called concurrently. The caller must close it.
type Receiver struct {
	// Dir is the folder that receives the data. The Receiver replaces it when the first change arrives.
	Dir string
	// Base is the Dir of an earlier transfer, whose content is never changed. It may be empty, missing or damaged.
	// Dir shares the unchanged files with Base, and therefore cannot be passed to Finish.
	Base    string
	Reserve Reserve

	mu         sync.Mutex
	index      index  // index describes base until the first pass ends, and then store.
	base       *store // base is nil after the first pass.
	store      *store // store is nil before the first pass.
	patch      *patch // patch is nil between passes.
	hasEnded   bool
	isComplete bool
}

// Handle carries out a request of a Sender, and returns the response. An error ends the transfer, as Close does.
func (r *Receiver) Handle(ctx context.Context, body []byte) (response []byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for d := (decoder{rest: body}); len(d.rest) > 0; {
		op, number, data := d.readNumber(), d.readNumber(), d.readBytes()
		err = cmp.Or(d.err, ctx.Err())
		if err == nil {
			response, err = r.execute(ctx, op, number, data)
		}
		if err != nil {
			r.end()
			return nil, err
		}
	}
	return response, nil
}

// IsComplete reports whether Dir holds all data, verified and synced.
func (r *Receiver) IsComplete() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isComplete
}

// Close ends the transfer, and removes the received data unless it is complete.
func (r *Receiver) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.end()
}

func (r *Receiver) end() {
	if r.hasEnded {
		return
	}
	r.hasEnded = true
	r.patch.close()
	r.index.close()
	r.base.close()
	r.store.close()
	if r.store != nil && !r.isComplete {
		Remove(r.Dir)
	}
}

func (r *Receiver) execute(ctx context.Context, op, number int64, data []byte) ([]byte, error) {
	switch {
	case r.hasEnded:
		return nil, errEnded
	case op == opQuery:
		err := r.openBase(ctx)
		return slices.Clone(r.index.sum[:]), err
	case op == opFetch:
		if number < 0 || number >= r.index.size {
			return nil, nil
		}
		part := make([]byte, min(MaxBody, r.index.size-number))
		_, err := r.index.file.ReadAt(part, number)
		return part, err
	case r.patch == nil:
		if err := r.beginPass(); err != nil {
			return nil, err
		}
	}
	switch op {
	case opPut:
		return nil, r.patch.putEntry(ctx, data)
	case opBlock:
		return nil, r.patch.writeBlock(number, data)
	case opDelete:
		return nil, r.patch.deleteEntry(ctx, string(data))
	case opEnd:
		return nil, r.endPass(ctx, data)
	case opCommit:
		return nil, r.commit(ctx, data)
	}
	return nil, fmt.Errorf("the transfer has the operation %d, which this release does not know", op)
}

func (r *Receiver) openBase(ctx context.Context) error {
	if r.Base == "" || r.base != nil || r.store != nil {
		return nil
	}
	base, x, err := openStore(r.Base)
	if err != nil {
		return nil // The sender will send everything.
	}
	defer x.close()
	r.base = base
	r.index, err = base.listSound(ctx, &x, filepath.Dir(r.Dir))
	return err
}

func (r *Receiver) beginPass() (err error) {
	if r.store == nil {
		r.store, err = createStore(r.Dir, r.Reserve)
		if err != nil {
			return err
		}
	}
	next, err := newIndexWriter(r.Dir)
	if err != nil {
		return err
	}
	r.patch = &patch{store: r.store, base: r.base, known: r.index.newCursor(), next: next}
	return nil
}

// endPass verifies a pass. It syncs even if another pass follows, so that the last pass is short.
func (r *Receiver) endPass(ctx context.Context, sum []byte) error {
	next, err := r.patch.finish(ctx)
	if err != nil {
		return err
	}
	r.index.replace(next)
	r.base.close()
	r.patch, r.base = nil, nil
	if !bytes.Equal(sum, next.sum[:]) {
		return errors.New("the received data differs from the data that was sent")
	}
	return r.store.sync()
}

func (r *Receiver) commit(ctx context.Context, sum []byte) error {
	if err := r.endPass(ctx, sum); err != nil {
		return err
	}
	if err := r.store.commit(&r.index); err != nil {
		return err
	}
	r.isComplete = true
	r.end()
	return nil
}
