package upload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"math"
	"net/url"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
)

// A PackError says why local files could not be read during an upload.
type PackError struct{ Err error }

// Error implements error.
func (e *PackError) Error() string { return e.Err.Error() }

// A Base is the kept version that a node offers as the base of a delta. With the zero value, the upload is sent
// whole and as it is.
type Base struct {
	Sum        string
	Signature  *delta.Signature // Signature is nil if the whole upload must be sent.
	IgnoredSum string           // IgnoredSum is the value of ops.IgnoredHeader.
}

// isWorthRepacking reports whether the archive of an app should be converted into the format that suits deltas. A small
// archive would save little, and one that nearly fills maxbytes could grow beyond it.
func isWorthRepacking(size archive.Size, maxBytes int64) bool {
	const minBytes, bytesPerHeader = 1 << 20, 1 << 10
	return size.Bytes >= minBytes && size.Bytes+size.Bytes/100+int64(size.Files)*bytesPerHeader < maxBytes
}

// Repacks reports whether OpenBody converts the user's archive for this base.
func (u *Upload) Repacks(base Base) bool { return u.shouldRepack && base.Sum != "" }

// OpenBody returns the body for one attempt to send the upload, and adds the parameters that describe the body to
// query. The caller must call closeBody after the request. Errors in packing the files have the type *PackError.
//
// A file or a stream that is sent as it is keeps its type, from which the caller can learn its size.
func (u *Upload) OpenBody(
	ctx context.Context, base Base, query url.Values,
) (body io.Reader, closeBody func(), err error) {
	encode, err := u.chooseEncoder(ctx, base, query)
	switch {
	case err != nil:
		return nil, nil, &PackError{Err: err}
	case encode != nil:
		from, to := io.Pipe()
		go func() {
			if err := encode(to); err != nil {
				to.CloseWithError(&PackError{Err: err})
			}
			to.Close()
		}()
		return from, func() { from.Close() }, nil
	case u.file != nil:
		size, err := u.file.Seek(0, io.SeekEnd)
		if err != nil {
			return nil, nil, &PackError{Err: err}
		}
		// A refused request may still be reading the file, so each attempt needs an offset of its own.
		return io.NewSectionReader(u.file, 0, size), func() {}, nil
	}
	return u.stream, func() {}, nil
}

// chooseEncoder returns the function that writes the body of the request, and adds the parameters that describe the
// body to query. The function is nil if the file or the stream is sent as it is.
func (u *Upload) chooseEncoder(ctx context.Context, base Base, query url.Values) (func(io.Writer) error, error) {
	pack := u.pack
	if u.Repacks(base) {
		sum := sha256.New()
		if err := u.copyFile(sum); err != nil {
			return nil, err
		}
		query.Set(ops.RepackedParameter, hex.EncodeToString(sum.Sum(nil)))
		pack = func(to io.Writer) error { return archive.Repack(ctx, to, u.file) }
	}
	if base.Signature == nil {
		return pack, nil
	}
	if pack == nil {
		pack = u.copyFile
	}
	query.Set(ops.BaseParameter, base.Sum)
	return func(to io.Writer) error {
		w := delta.NewWriter(to, base.Signature)
		if err := pack(w); err != nil {
			return err
		}
		return w.Close()
	}, nil
}

func (u *Upload) copyFile(to io.Writer) error {
	_, err := io.Copy(to, io.NewSectionReader(u.file, 0, math.MaxInt64))
	return err
}
