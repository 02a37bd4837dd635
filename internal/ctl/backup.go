package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

func saveBackup(ctx context.Context, c *control, in *invocation) error {
	path := in.names[0]
	if path == "-" {
		_, err := c.copyBackup(ctx, c.out)
		return c.refusedBackup(err)
	}
	size, err := c.backupTo(ctx, path)
	if err != nil {
		return c.refusedBackup(err)
	}
	c.printf("%s: saved, %.1f MB; it holds keys of the node", console.Sanitize(path), float64(size)/1e6)
	return nil
}

// refusedBackup tells why there is no backup. What keeps all commands from the server, the shell tells.
func (c *control) refusedBackup(err error) error {
	var status *rpc.StatusError
	if _, fault := asFault(err); err == nil || fault || isUnauthorized(err) {
		return err
	}
	if errors.As(err, &status) && (status.Code == http.StatusNotFound || status.Code == http.StatusNotImplemented) {
		err = errors.New("this server does not know it")
	}
	c.refuse(exitGeneric, "backup: ERROR (%s)", err)
	return nil
}

// backupTo replaces a file as a whole, or not at all.
func (c *control) backupTo(ctx context.Context, path string) (size int64, err error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		to, err := os.OpenFile(path, os.O_WRONLY, 0) // a pipe or a tape
		if err != nil {
			return 0, err
		}
		defer to.Close()
		return c.copyBackup(ctx, to)
	}
	to, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*") // for its owner alone
	if err != nil {
		return 0, err
	}
	defer os.Remove(to.Name()) // when it has not become the file
	for end := time.Now().Add(upgradeTimeout); ; pause(ctx) {
		size, err = c.copyBackup(ctx, to)
		if !errors.Is(err, io.ErrUnexpectedEOF) && !isChanging(err) || time.Now().After(end) || ctx.Err() != nil {
			break
		}
		if err := errors.Join(to.Truncate(0), rewind(to)); err != nil { // the daemon has become another image
			return 0, err
		}
	}
	if err = errors.Join(err, to.Sync(), to.Close()); err != nil {
		return 0, err
	}
	return size, os.Rename(to.Name(), path)
}

func rewind(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return err
}

func (c *control) copyBackup(ctx context.Context, to io.Writer) (int64, error) {
	response, err := c.endpoint().Open(ctx, http.MethodPost, "/ops/backup", nil)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	size, err := io.Copy(to, response.Body)
	if err != nil {
		return size, err
	}
	for _, encoded := range response.Header.Values("Supvisors-Missing") {
		if file, err := url.QueryUnescape(encoded); err == nil {
			fmt.Fprintln(c.errOut, "warning: the backup lacks", console.Sanitize(file))
		}
	}
	return size, nil
}
