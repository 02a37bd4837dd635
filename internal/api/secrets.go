package api

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// secretsTimeout limits the time for reading the secret files that the option secret_env names.
const secretsTimeout = 2 * time.Second

type hiderKey struct{}

// hiderFrom returns the Hider that withoutSecrets stored in ctx to mask secrets. If there is none, the result
// masks nothing.
func hiderFrom(ctx context.Context) secret.Hider {
	hider, _ := ctx.Value(hiderKey{}).(secret.Hider)
	return hider
}

// withoutSecrets returns the result or the fault of call with the values of secrets masked. If the values cannot be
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
	hider = secret.NewHider(secrets, o.knownNames()...)
	if err != nil {
		fault := rpc.AsFault(err)
		return nil, &rpc.Fault{Code: fault.Code, Text: hider.Hide(fault.Text)}
	}
	data, err := rpc.AppendJSON(nil, value)
	if err == nil {
		value, err = rpc.ParseJSON(data)
	}
	return maskSecrets("", value, hider), err
}

// maskSecrets masks the free text in a result, or in the value of one of its members.
func maskSecrets(member string, value any, hider secret.Hider) any {
	switch v := value.(type) {
	case string:
		if !isIdentifierMember(member) {
			return hider.Hide(v)
		}
	case []any:
		for i := range v {
			v[i] = maskSecrets(member, v[i], hider)
		}
	case rpc.Map:
		for i := range v {
			v[i].Value = maskSecrets(v[i].Name, v[i].Value, hider)
		}
	}
	return value
}

// secrets returns the values of all secret_env variables and the secrets of apps. Only one read runs at a time, so a
// hung disk blocks only one goroutine.
func (o *operations) secrets(ctx context.Context) ([]secret.String, error) {
	ctx, cancel := context.WithTimeout(ctx, secretsTimeout)
	defer cancel()
	found := make(chan []secret.String, 1)
	select {
	case o.secretReadSlot <- struct{}{}:
		go func() {
			processes := o.sup.Processes()
			found <- append(readSecrets(slices.Concat(processes, o.firstReplicas())), o.readAppSecrets(processes)...)
			<-o.secretReadSlot
		}()
	case <-ctx.Done():
	}
	select {
	case secrets := <-found:
		return secrets, nil
	case <-ctx.Done():
		return nil, rpc.NewFault(rpc.Failed, "a file of secret_env does not respond, so its value cannot be hidden")
	}
}

// firstReplicas returns a process without state for each replicated program. The node may have logs of such a program
// although its replicas run elsewhere now.
func (o *operations) firstReplicas() (processes []supervisor.Process) {
	for _, g := range o.sup.Loaded().Groups {
		for _, template := range g.Replicated {
			processes = append(processes, supervisor.Process{Spec: template.First})
		}
	}
	return processes
}

// readSecrets returns the current content of the secret_env files, and the values in the environments of the
// running processes. It skips FIFOs, whose content is meant for the next start of the program.
func readSecrets(processes []supervisor.Process) (secrets []secret.String) {
	seen := map[string]bool{}
	for _, p := range processes {
		var environment string
		if p.Info.PID != 0 && len(p.Spec.Secrets) > 0 {
			environment = readRegularFile(fmt.Sprintf("/proc/%d/environ", p.Info.PID))
		}
		for _, s := range p.Spec.Secrets {
			// An operator chooses the paths of an app, so they must not be read with the daemon's rights.
			if !seen[s.Path] && !p.Spec.IsInApp() {
				seen[s.Path] = true
				secrets = append(secrets, secret.String(readRegularFile(s.Path)))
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

// readAppSecrets returns the secrets that the cluster stores, and the earlier values that running processes still have.
func (o *operations) readAppSecrets(processes []supervisor.Process) (secrets []secret.String) {
	names := map[string][]string{}
	for _, r := range o.scheduler.View().Settings.All() {
		if r.Kind == settings.Secret && r.Application != settings.Certificates { // No program ever sees those.
			secrets = append(secrets, r.Secret)
			names[r.Application] = append(names[r.Application], r.Name)
		}
	}
	for _, p := range processes {
		stored := names[p.Spec.SecretsName()]
		if p.Info.PID == 0 || stored == nil {
			continue
		}
		for variable := range strings.SplitSeq(readRegularFile(fmt.Sprintf("/proc/%d/environ", p.Info.PID)), "\x00") {
			if name, value, _ := strings.Cut(variable, "="); slices.Contains(stored, name) {
				secrets = append(secrets, secret.String(value))
			}
		}
	}
	return secrets
}

// readRegularFile returns up to 2 MiB of a regular file, which covers any value that fits in a process's
// environment. It returns "" for other kinds of file and if the file cannot be opened.
func readRegularFile(path string) string {
	// Opening a FIFO would unblock its writer, whose data is meant for the next start of the program.
	if info, err := safepath.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f, _, err := safepath.OpenRegular(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	// After a read error, the part that was read is still masked.
	text, _ := io.ReadAll(io.LimitReader(f, 2<<20))
	return string(text)
}
