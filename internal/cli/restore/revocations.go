package restore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
)

// These files in the state folder hold credentials.
const (
	tokensFile     = "tokens.json"
	joinTokensFile = "join-tokens.json"
	apiKeysFile    = "keys.json"
	trustFolder    = "trust"
)

// revocations applies revocations that happened after a backup to the restored state, so that a restore does
// not make revoked credentials valid again.
type revocations struct {
	replaced string   // the state folder that the restore replaces; it may not exist
	report   []string // messages for the user about the result
}

func (r *revocations) reportf(format string, args ...any) {
	r.report = append(r.report, fmt.Sprintf(format, args...))
}

// carryOver applies the later revocations to the backup, which has been extracted into the folder staged.
func (r *revocations) carryOver(staged string) error {
	steps := []func(staged string) error{
		r.keepNewerAuthority, r.keepTokensRevoked, r.keepNodesRevoked, r.dropUsedJoinTokens, r.keepAPIKeysReplaced,
	}
	for _, step := range steps {
		if err := step(staged); err != nil {
			return fmt.Errorf("cannot preserve the revocations made after the backup: %w", err)
		}
	}
	r.reportRevivedSigningKeys(staged)
	return nil
}

type tokenList struct {
	Tokens []auth.Token `json:"tokens"`
}

// keepTokensRevoked revokes each token of the backup that the replaced state has revoked, or has replaced by another
// token of the same name. It adds no valid token.
func (r *revocations) keepTokensRevoked(staged string) error {
	restored, _ := load[tokenList](staged, tokensFile)
	replaced, _ := load[tokenList](r.replaced, tokensFile)
	later := map[string]auth.Token{}
	for _, token := range replaced.Tokens {
		later[token.Name] = token
	}
	var revoked, revived []string
	changed, now := false, time.Now()
	for i, token := range restored.Tokens {
		successor, known := later[token.Name]
		delete(later, token.Name)
		switch {
		case known && successor.Sum == token.Sum && token.Sum != "":
			continue
		case !known || !successor.Changed.After(token.Changed):
			if token.Valid(now) {
				revived = append(revived, fmt.Sprintf("%s (%s)", token.Name, token.Role))
			}
			continue
		}
		restored.Tokens[i], changed = revocationOf(successor), true
		if token.Valid(now) {
			revoked = append(revoked, token.Name)
		}
	}
	// Later revocations are kept too, because an offline node may still hold a token that was created and
	// revoked after the backup.
	for _, name := range slices.Sorted(maps.Keys(later)) {
		if token := later[name]; token.Sum == "" {
			restored.Tokens = append(restored.Tokens, token)
			changed = true
		}
	}
	if len(revoked) > 0 {
		r.reportf("these tokens were revoked after the backup, and stay revoked: %s", strings.Join(revoked, ", "))
	}
	if len(revived) > 0 {
		r.reportf("warning: these tokens are valid again, even if they were revoked after the backup: %s",
			strings.Join(revived, ", "))
		r.reportf("revoke the tokens that you do not want with supervisorctl token revoke NAME")
	}
	if !changed {
		return nil
	}
	return store(staged, tokensFile, restored)
}

// revocationOf returns an entry that revokes all earlier tokens with the same name as successor. If successor
// is still valid, the entry is dated just before it, so that the other nodes of a cluster keep successor.
func revocationOf(successor auth.Token) auth.Token {
	if successor.Sum != "" {
		successor.Changed = successor.Changed.Add(-time.Nanosecond)
	}
	return successor.Revoked()
}

// keepNodesRevoked merges the member list of the replaced state into the backup's, like an update from a peer.
// The merge includes the newer gossip secret, because a revoked node knows the older secret.
func (r *revocations) keepNodesRevoked(staged string) error {
	restored, ok := load[certs.Shared](staged, certs.SharedFile)
	if !ok {
		return nil
	}
	replaced, ok := load[certs.Shared](r.replaced, certs.SharedFile)
	if !ok || replaced.Check() != nil || !r.isUnchanged(staged, certs.AuthorityCert) {
		r.reportf("warning: this node accepts nodes that were revoked after the backup, until it syncs with another node")
		return nil
	}
	merged, changed := restored.Merge(replaced)
	if !changed {
		return nil
	}
	var nicks []string
	for key, node := range merged.Revoked {
		if _, known := restored.Revoked[key]; !known {
			nicks = append(nicks, node.Nick)
		}
	}
	if len(nicks) > 0 {
		slices.Sort(nicks)
		r.reportf("the keys of these nodes were revoked after the backup, and stay revoked: %s",
			strings.Join(nicks, ", "))
	}
	return store(staged, certs.SharedFile, merged)
}

type joinTokenList struct {
	Tokens certs.Tokens `json:"tokens"`
}

// dropUsedJoinTokens removes each join token, unless the replaced state confirms that it was not used since.
func (r *revocations) dropUsedJoinTokens(staged string) error {
	restored, _ := load[joinTokenList](staged, joinTokensFile)
	replaced, _ := load[joinTokenList](r.replaced, joinTokensFile)
	dropped := false
	for id, grant := range restored.Tokens {
		if time.Now().Before(grant.Until) && replaced.Tokens[id].Uses < grant.Uses {
			delete(restored.Tokens, id)
			dropped = true
		}
	}
	if !dropped {
		return nil
	}
	r.reportf("join tokens that may have been used after the backup are invalid: supervisorctl join-token makes new ones")
	return store(staged, joinTokensFile, restored)
}

// apiKeys is the content of apiKeysFile. Each key derives from Secret, and from how often that key was replaced.
type apiKeys struct {
	Secret      string         `json:"secret"`
	Generations map[string]int `json:"generations"`
}

// keepAPIKeysReplaced keeps the later generation of each API key. A state with another secret is unrelated to the
// backup, as after the first start on a new host, so its keys are not those that the clients have.
func (r *revocations) keepAPIKeysReplaced(staged string) error {
	restored, ok := load[apiKeys](staged, apiKeysFile)
	if !ok {
		return nil
	}
	replaced, _ := load[apiKeys](r.replaced, apiKeysFile)
	if replaced.Secret != restored.Secret {
		r.reportf("warning: the device and agent APIs have the keys of the backup again: replace any that have leaked")
		return nil
	}
	latest := map[string]int{}
	maps.Copy(latest, restored.Generations)
	for scope, generation := range replaced.Generations {
		latest[scope] = max(latest[scope], generation)
	}
	if maps.Equal(latest, restored.Generations) {
		return nil
	}
	r.reportf("the API keys that were replaced after the backup stay invalid")
	return store(staged, apiKeysFile, apiKeys{Secret: restored.Secret, Generations: latest})
}

// reportRevivedSigningKeys warns about the signing keys that the backup brings back. A removed key leaves no record,
// so it looks like a lost one, without which the node would refuse its configuration.
func (r *revocations) reportRevivedSigningKeys(staged string) {
	// The error is ignored, because most nodes have no trust store.
	entries, _ := os.ReadDir(filepath.Join(staged, trustFolder))
	for _, entry := range entries {
		if name := filepath.Join(trustFolder, entry.Name()); !r.isUnchanged(staged, name) {
			r.reportf("warning: the node trusts the signing key %q of the backup again", name)
		}
	}
}

// isUnchanged reports whether the backup and the replaced state both have a file, with the same content.
func (r *revocations) isUnchanged(staged, name string) bool {
	restored, err := os.ReadFile(filepath.Join(staged, name))
	if err != nil {
		return false
	}
	for _, path := range state.Locations(r.replaced, name) {
		if replaced, err := os.ReadFile(path); err == nil && bytes.Equal(restored, replaced) {
			return true
		}
	}
	return false
}

// load reads a JSON state file, or its second copy if the file is damaged or missing. Unlike state.Folder,
// it never writes, and it lets root read the folder of another user.
func load[T any](dir, name string) (content T, ok bool) {
	for _, path := range state.Locations(dir, name) {
		var parsed T
		if data, err := os.ReadFile(path); err == nil && json.Unmarshal(data, &parsed) == nil {
			return parsed, true
		}
	}
	return content, false
}

// store writes the JSON fields of content into a state file, and preserves the file's other fields, such as its
// version.
func store(dir, name string, content any) error {
	object, _ := load[map[string]json.RawMessage](dir, name)
	if object == nil {
		object = map[string]json.RawMessage{"version": fmt.Append(nil, state.FormatVersion)}
	}
	data, err := json.Marshal(content)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, &object); err != nil {
		return err
	}
	data, err = json.MarshalIndent(object, "", "  ")
	if err != nil {
		return err
	}
	return disk.Replace(filepath.Join(dir, name), append(data, '\n'), 0o600)
}
