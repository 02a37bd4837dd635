package ctl

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"math"
	"net/http"
	"net/url"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
	"github.com/supvisors/supvisors/rpc"
)

// uploadBase is the kept version that a node offers as the base of a delta. The zero value describes an older daemon.
type uploadBase struct {
	knowsDeltas bool
	sum         string
	signature   *delta.Signature // signature is nil if the whole upload must be sent.
	ignoredSum  string           // ignoredSum is the value of ops.IgnoredHeader.
}

// fetchUploadBase asks the node for the base of a delta. It ignores errors: if one persists, the upload reports it.
func (c *control) fetchUploadBase(ctx context.Context, u *upload) uploadBase {
	if u.stream != nil { // A stream could not be sent again after a refused delta.
		return uploadBase{}
	}
	response, err := c.requestSignature(ctx, u)
	if err != nil {
		return uploadBase{}
	}
	defer response.Body.Close()
	sum := response.Header.Get(ops.BaseHeader)
	base := uploadBase{knowsDeltas: sum != "", sum: sum, ignoredSum: response.Header.Get(ops.IgnoredHeader)}
	if base.knowsDeltas && sum != ops.NoBase {
		base.signature, _ = delta.ReadSignature(response.Body)
	}
	return base
}

func (c *control) requestSignature(ctx context.Context, u *upload) (*http.Response, error) {
	path := u.urlPath() + ops.SignatureSuffix
	if u.pack != nil || u.shouldRepack {
		response, err := c.endpoint().Open(ctx, http.MethodGet, path+"?"+ops.PackedParameter+"=true", nil)
		if !isFault(err, rpc.IncorrectParameters) { // An older daemon may know deltas, but not the parameter.
			return response, err
		}
	}
	return c.endpoint().Open(ctx, http.MethodGet, path, nil)
}

// sendDeltaOrWhole sends what the node lacks of an upload, and the whole upload if the node cannot use that.
func (c *control) sendDeltaOrWhole(ctx context.Context, u *upload, options rpc.Map) (any, error) {
	base := c.fetchUploadBase(ctx, u)
	c.reportIgnored(u, base)
	r, err := c.sendUploadOnce(ctx, u, base, options)
	if base.signature != nil && isFault(err, rpc.NoFile) {
		c.notef("cannot upload only the changes, because the node cannot use its kept version; "+
			"sending all of %s", u.name)
		base.signature = nil
		r, err = c.sendUploadOnce(ctx, u, base, options)
	}
	// A failover or a load balancer may have taken the upload to an older daemon. A proxy's limit may admit the user's
	// archive and refuse the repacked one, which is less compressed.
	status, hasStatus := errors.AsType[*rpc.StatusError](err)
	mayHaveGrown := u.shouldRepack && hasStatus && status.Code == http.StatusRequestEntityTooLarge
	if base.knowsDeltas && (isFault(err, rpc.IncorrectParameters) || mayHaveGrown) {
		return c.sendUploadOnce(ctx, u, uploadBase{}, options)
	}
	return r, err
}

// isWorthRepacking reports whether the archive of an app should be converted into the format that suits deltas. A small
// archive would save little, and one that nearly fills maxbytes could grow beyond it.
func isWorthRepacking(size archive.Size, maxBytes int64) bool {
	const minBytes, bytesPerHeader = 1 << 20, 1 << 10
	return size.Bytes >= minBytes && size.Bytes+size.Bytes/100+int64(size.Files)*bytesPerHeader < maxBytes
}

// chooseEncoder returns the function that writes the body of the request, and adds the parameters that describe the
// body to query. The function is nil if the file or the stream is sent as it is.
func (u *upload) chooseEncoder(ctx context.Context, base uploadBase, query url.Values) (func(io.Writer) error, error) {
	pack := u.pack
	if u.shouldRepack && base.knowsDeltas {
		sum := sha256.New()
		if err := u.copyFile(sum); err != nil {
			return nil, err
		}
		query.Set(ops.RepackedParameter, hex.EncodeToString(sum.Sum(nil)))
		pack = func(to io.Writer) error { return archive.Repack(ctx, to, u.file) }
	}
	if base.signature == nil {
		return pack, nil
	}
	if pack == nil {
		pack = u.copyFile
	}
	query.Set(ops.BaseParameter, base.sum)
	return func(to io.Writer) error {
		w := delta.NewWriter(to, base.signature)
		if err := pack(w); err != nil {
			return err
		}
		return w.Close()
	}, nil
}

func (u *upload) copyFile(to io.Writer) error {
	_, err := io.Copy(to, io.NewSectionReader(u.file, 0, math.MaxInt64))
	return err
}
