package api

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// secretsWait is how long the files of secret_env may take.
const secretsWait = 2 * time.Second

type hiderKey struct{}

// hiderFrom returns the Hider of a call that withoutSecrets makes. For any other call, the result masks nothing.
func hiderFrom(ctx context.Context) secret.Hider {
	hider, _ := ctx.Value(hiderKey{}).(secret.Hider)
	return hider
}

// withoutSecrets returns the result or the fault of call with the values of secret_env masked. If the values cannot be
// read in time, it does not make the call.
func (o *operations) withoutSecrets(ctx context.Context, call func(context.Context) (any, error)) (any, error) {
	secrets, err := o.secrets(ctx)
	if err != nil {
		return nil, err
	}
	hider := secret.NewHider(secrets)
	value, err := call(context.WithValue(ctx, hiderKey{}, hider))
	if hider.IsZero() {
		return value, err
	}
	if err != nil {
		fault := rpc.AsFault(err)
		return nil, &rpc.Fault{Code: fault.Code, Text: hider.Hide(fault.Text)}
	}
	data, err := rpc.AppendJSON(nil, value)
	if err == nil {
		value, err = rpc.ParseJSON(data)
	}
	return hide(value, hider), err
}

func hide(value any, hider secret.Hider) any {
	switch v := value.(type) {
	case string:
		return hider.Hide(v)
	case []any:
		for i := range v {
			v[i] = hide(v[i], hider)
		}
	case rpc.Map:
		for i := range v {
			v[i].Value = hide(v[i].Value, hider)
		}
	}
	return value
}

// secrets returns the values of secret_env. One reading runs at a time, so a disk that hangs costs one goroutine.
func (o *operations) secrets(ctx context.Context) ([]secret.String, error) {
	ctx, cancel := context.WithTimeout(ctx, secretsWait)
	defer cancel()
	found := make(chan []secret.String, 1)
	select {
	case o.readsSecrets <- struct{}{}:
		go func() {
			found <- readSecrets(o.sup.Processes())
			<-o.readsSecrets
		}()
	case <-ctx.Done():
	}
	select {
	case secrets := <-found:
		return secrets, nil
	case <-ctx.Done():
		return nil, rpc.NewFault(rpc.Failed, "a file of secret_env does not answer, so its value cannot be hidden")
	}
}

// readSecrets has the values of the files as they are now, and those with which the processes run. It leaves a FIFO to the next start.
func readSecrets(processes []supervisor.Process) (secrets []secret.String) {
	seen := map[string]bool{}
	for _, p := range processes {
		var environment string
		if p.Info.PID != 0 && len(p.Spec.Secrets) > 0 {
			environment = readRegular(fmt.Sprintf("/proc/%d/environ", p.Info.PID))
		}
		for _, s := range p.Spec.Secrets {
			if !seen[s.Path] {
				seen[s.Path] = true
				secrets = append(secrets, secret.String(readRegular(s.Path)))
			}
			for variable := range strings.SplitSeq(environment, "\x00") {
				if value, ok := strings.CutPrefix(variable, s.Name+"="); ok {
					secrets = append(secrets, secret.String(value))
				}
			}
		}
	}
	return secrets
}

// readRegular returns as much of a regular file as a child can get, and "" for anything else.
func readRegular(path string) string {
	// To open a FIFO would wake its writer, whose text is meant for the next start of the program.
	if info, err := safepath.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f, _, err := safepath.OpenRegular(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 2<<20)) // what was read is hidden
	return string(text)
}
