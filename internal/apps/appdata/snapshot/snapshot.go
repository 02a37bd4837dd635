package snapshot

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"
	"time"
)

// MaxPause is the longest time for which a snapshot pauses an app.
const MaxPause = 10 * time.Second

// ErrPauseTooLong means that the app was resumed before the snapshot was complete.
var ErrPauseTooLong = errors.New("the app was resumed, because the snapshot needed a pause of more than 10 s")

// A pass over the running app's files is repeated if it took so long that much may have changed meanwhile.
const (
	maxLivePasses = 3
	shortPass     = time.Second
)

// A Snapshot holds the data of an app as it was at one instant. The caller must close it.
type Snapshot struct {
	Time   time.Time     // Time is the start of the pause. It is zero after OpenCopy.
	Paused time.Duration // Paused is the length of the pause.
	Bytes  int64         // Bytes is the total size of the files.

	index   index
	content interface {
		read(context.Context, entry, visitor) error
		close()
	}
}

// Take takes a snapshot, which occupies as much space in source.Work as the data has.
func Take(ctx context.Context, source Source) (*Snapshot, error) {
	size, err := source.Size(ctx)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(source.Work, 0o700); err != nil {
		return nil, err
	}
	if err := source.Reserve.check(source.Work, size); err != nil {
		return nil, err
	}
	return takeChanges(ctx, source, &index{})
}

// takeChanges takes a snapshot that has only the hashes, not the content, of the files that are unchanged since base.
func takeChanges(ctx context.Context, source Source, base *index) (_ *Snapshot, err error) {
	file, err := createTemp(source.Work)
	if err != nil {
		return nil, err
	}
	content := &spool{file: file}
	s := &Snapshot{content: content}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	update := func(ctx context.Context, pass *scan) error {
		next, err := content.update(ctx, pass, base)
		s.index.replace(next)
		base = &s.index
		return err
	}
	if err := source.scanLive(ctx, update); err != nil {
		return nil, err
	}
	s.Time = time.Now()
	if err := source.scanPaused(ctx, update); err != nil {
		return nil, err
	}
	s.Paused, s.Bytes = time.Since(s.Time), s.index.Bytes
	return s, nil
}

// scanLive calls run once or several times while the app runs.
func (s Source) scanLive(ctx context.Context, run func(context.Context, *scan) error) error {
	for range maxLivePasses {
		pass, err := newScan(s)
		if err == nil {
			err = run(ctx, pass)
		}
		if err != nil || time.Since(pass.start) < shortPass {
			return err
		}
	}
	return nil
}

// scanPaused calls run while the app is paused.
func (s Source) scanPaused(ctx context.Context, run func(context.Context, *scan) error) (err error) {
	var paused []int
	if s.Pause != nil {
		limited, cancel := context.WithTimeoutCause(ctx, MaxPause, ErrPauseTooLong)
		defer cancel()
		pids, resume, pauseErr := s.Pause(limited)
		if pauseErr != nil {
			return pauseErr
		}
		// The app resumes on time even if this goroutine waits for a hanging disk.
		resume = sync.OnceValue(resume)
		context.AfterFunc(limited, func() { resume() })
		// The error of a pause that ended early takes precedence, because it can cause the other errors.
		defer func() { err = cmp.Or(context.Cause(limited), resume(), err) }()
		ctx, paused = limited, pids
	}
	pass, err := newFinalScan(s, paused)
	if err != nil {
		return err
	}
	return run(ctx, pass)
}

// OpenCopy opens a folder that a Receiver has completed. Its files are verified when they are read.
func OpenCopy(dir string) (*Snapshot, error) {
	content, x, err := openStore(dir)
	if err != nil {
		return nil, err
	}
	return &Snapshot{Bytes: x.Bytes, index: x, content: content}, nil
}

// Close frees the snapshot's temporary files. It always returns nil.
func (s *Snapshot) Close() error {
	s.index.close()
	s.content.close()
	return nil
}
