package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// WriteArchive writes the snapshot in the format of package datafile. If progress is not nil, it often receives the
// number of the snapshot's bytes that are done.
func (s *Snapshot) WriteArchive(ctx context.Context, out io.Writer, app, node string, progress func(done int64)) error {
	w, err := datafile.NewWriter(out, datafile.Header{
		App: app, Node: node, Time: s.Time.UTC(), Folders: s.index.Folders, Entries: s.index.Entries, Bytes: s.Bytes,
	})
	if err != nil {
		return err
	}
	var done int64
	err = s.index.forEach(func(e entry) error {
		if err := w.Add(e.Entry); err != nil || e.Kind != datafile.File {
			return err
		}
		return s.content.read(ctx, e, func(_ int64, data []byte) error {
			n, err := w.Write(data)
			done += int64(n)
			if progress != nil {
				progress(done)
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	return w.Close()
}

// Extract verifies an archive and unpacks it for Finish. It replaces dir, and removes dir if it fails. If accept is not
// nil, it can refuse the archive before anything is written.
func Extract(ctx context.Context, in io.Reader, dir string, reserve Reserve, accept func(datafile.Header) error) error {
	r, err := datafile.NewReader(in)
	if err == nil && accept != nil {
		err = accept(r.Header)
	}
	if err != nil {
		return err
	}
	s, err := createStore(dir, reserve)
	if err == nil {
		err = s.extract(ctx, r)
		s.close()
	}
	if err != nil {
		Remove(dir)
	}
	return err
}

func (s *store) extract(ctx context.Context, r *datafile.Reader) error {
	if err := s.reserve.check(s.dir, r.Header.Bytes); err != nil {
		return err
	}
	x, err := buildIndex(s.dir, func(write func(entry) error) error {
		for ctx.Err() == nil {
			e, err := r.Next()
			if err == io.EOF {
				return nil
			}
			if err == nil {
				err = s.extractEntry(ctx, e, r)
			}
			if err == nil {
				err = write(entry{Entry: e})
			}
			if err != nil {
				return err
			}
		}
		return context.Cause(ctx)
	})
	if err != nil {
		return err
	}
	defer x.close()
	return s.commit(&x)
}

func (s *store) extractEntry(ctx context.Context, e datafile.Entry, content io.Reader) error {
	switch e.Kind {
	case datafile.Dir:
		return s.makeDir(e.Path)
	case datafile.File:
		file, err := s.openForWriting(e.Path, e.Size)
		if err != nil {
			return err
		}
		err = readParts(ctx, content, e.Size, writeSparsely(file))
		return cmp.Or(err, file.Close())
	case datafile.HardLink:
		if info, err := s.data.Lstat(e.Target); err != nil || info.IsDir() {
			return fmt.Errorf("%w: %q is a hard link to a missing file", datafile.ErrDamaged, e.Path)
		}
	}
	return s.reserve.check(s.dir, 0)
}
