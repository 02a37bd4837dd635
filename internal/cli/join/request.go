package join

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// requestKeyFile is in the state folder from before a join request until its certificate is installed. It has a line
// that identifies the command, and the private key by which the cluster recognizes a repetition of that command.
const requestKeyFile = "enrollment.key"

// requestCertificate asks the cluster to admit this host.
func (h *host) requestCertificate(token certs.Token, attempt string) (enroll.Admission, error) {
	key, discard, err := h.reserveKey(attempt)
	if err != nil {
		return enroll.Admission{}, err
	}
	timeout := joinTimeout
	if len(h.newcomer.Apps.Names) > 0 {
		timeout += enroll.AppCheckTimeout
	}
	ctx, cancel := transit.WithTimeout(context.Background(), timeout)
	defer cancel()
	newcomer := h.newcomer
	newcomer.Key = key
	admission, err := enroll.Join(ctx, token, newcomer)
	switch {
	case errors.Is(err, transit.ErrHandshakeStalled):
		return admission, fmt.Errorf("cannot reach %s: %w; %s. Then run the same command again, with the same token",
			token.Address, transit.ErrHandshakeStalled, transit.StalledHandshakeAdvice)
	case errors.Is(err, enroll.ErrUnanswered):
		return admission, fmt.Errorf("%w; run the same command again, with the same token", err)
	case err != nil:
		return admission, errors.Join(h.locateName(err), discard())
	}
	return admission, nil
}

// locateName extends the error about a name conflict with the file and line that set the host's name. On a cloned host,
// an earlier join has written that line, often to a file that the user has never opened.
func (h *host) locateName(err error) error {
	_, isConflict := errors.AsType[enroll.ConflictError](err)
	value, isSet := h.cfg.Document().Lookup(daemonSection, "identifier")
	if !isConflict || !isSet {
		return err
	}
	return fmt.Errorf("%w\n%s sets identifier = %s", err, value.Pos, value.Text)
}

// reserveKey returns the key that an earlier run of the same command has stored, or else stores a new one. discard
// undoes what reserveKey has written.
func (h *host) reserveKey(attempt string) (key []byte, discard func() error, err error) {
	stored, _ := os.ReadFile(h.statePath(requestKeyFile)) // Without a readable file, the command counts as new.
	if key, isRepeated := bytes.CutPrefix(stored, []byte(attempt)); isRepeated && certs.CheckPEM(key) == nil {
		return key, func() error { return nil }, nil
	}
	if err := h.removeRequestKey(); err != nil {
		return nil, nil, err
	}
	key, err = certs.NewKey()
	if err != nil {
		return nil, nil, err
	}
	files := map[string][]byte{requestKeyFile: append([]byte(attempt), key...)}
	installed, err := certs.Install(h.stateDir, files, h.uid, h.gid)
	if err != nil {
		return nil, nil, err
	}
	return key, installed.Rollback, nil
}

func (h *host) removeRequestKey() error {
	if !h.hasStateFile(requestKeyFile) {
		return nil
	}
	return os.Remove(h.statePath(requestKeyFile))
}
