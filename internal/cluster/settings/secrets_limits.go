package settings

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The limits for an app keep its environment well below the 2 MiB that execve takes by default. Those for a cluster
// keep the Report of a node below the 16 MiB that its peers read.
const (
	maxSecretNameBytes    = 128
	maxSecretBytes        = 64 << 10
	MaxAppSecretNames     = 500
	maxAppSecretBytes     = 512 << 10
	maxClusterSecretNames = 5000
	maxClusterSecretBytes = 4 << 20
)

// The record of a removed secret stays, because an absent node would otherwise bring the secret back. These limits
// include such records, which are part of the Report too, until their app is undeployed; see KeepRemovals.
const (
	maxAppSecretRecords     = 2500
	maxClusterSecretRecords = 10000
)

// CheckSecret returns an error if the name or the value of a secret is invalid. The error quotes neither, because a
// user may have swapped them.
func CheckSecret(r Record) error {
	const digits = "0123456789"
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" + digits
	switch name := r.Name; {
	case name == "", len(name) > maxSecretNameBytes, strings.Trim(name, allowed) != "", strings.Contains(digits, name[:1]):
		return fmt.Errorf("the name of the secret is invalid: use up to %d letters, digits and _, and no digit first",
			maxSecretNameBytes)
	case name == "PORT", strings.HasPrefix(name, "SUPERVISOR_"), strings.HasPrefix(name, "SUPVISORS_") && name != OwnCertificate:
		return errors.New("the daemon sets PORT, SUPERVISOR_* and SUPVISORS_* itself: choose another name")
	case len(r.Secret) > maxSecretBytes:
		return fmt.Errorf("the value has more than %d KiB: pass it to the programs in a file", maxSecretBytes>>10)
	case strings.Contains(r.Secret.Reveal(), "\x00"):
		return errors.New("the value has a NUL byte, which no environment variable can hold: encode it in base64")
	}
	return nil
}

// CheckSecretFits returns an error if the added secrets together would exceed the limits of an app or of the cluster.
// The Certificates do not count: they have limits of their own, so that neither can crowd out the other.
func (s Set) CheckSecretFits(added ...Record) error {
	growth := map[string]secretUsage{}
	for _, r := range added {
		old, isKnown := s.byApplication[r.Application][r.Key]
		change := secretUsage{bytes: len(r.Secret) - len(old.Secret)}
		if !isKnown {
			change.records = 1
		}
		if !old.HasSecret() {
			change.names = 1
		}
		growth[r.Application] = growth[r.Application].plus(change)
	}
	delete(growth, Certificates)
	if len(growth) == 0 {
		return nil
	}
	var cluster secretUsage
	for app := range s.byApplication {
		if app != Certificates {
			cluster = cluster.plus(s.measureSecrets(app))
		}
	}
	for _, app := range slices.Sorted(maps.Keys(growth)) {
		cluster = cluster.plus(growth[app])
		if err := checkSecretUsage(app, growth[app], s.measureSecrets(app).plus(growth[app]), cluster); err != nil {
			return err
		}
	}
	return nil
}

// secretUsage is the number and the total size of some secrets. Only records includes the removed ones.
type secretUsage struct{ names, records, bytes int }

func (u secretUsage) plus(other secretUsage) secretUsage {
	return secretUsage{names: u.names + other.names, records: u.records + other.records, bytes: u.bytes + other.bytes}
}

func (s Set) measureSecrets(app string) (usage secretUsage) {
	for key, r := range s.byApplication[app] {
		if key.Kind == Secret && !r.IsOfUndeploy() {
			usage.records++
		}
		if r.HasSecret() {
			usage = usage.plus(secretUsage{names: 1, bytes: len(r.Secret)})
		}
	}
	return usage
}

// checkSecretUsage compares the usage of an app and of the cluster, which include the growth, with the limits.
func checkSecretUsage(app string, growth, own, cluster secretUsage) error {
	// Concurrent changes on several nodes can exceed a limit. A user must then still be able to replace a secret.
	switch {
	case growth.bytes > 0 && own.bytes > maxAppSecretBytes:
		return fmt.Errorf("the secrets of %s would exceed %d KiB: remove some", app, maxAppSecretBytes>>10)
	case growth.bytes > 0 && cluster.bytes > maxClusterSecretBytes:
		return fmt.Errorf("the secrets of all apps would exceed %d MiB: remove some", maxClusterSecretBytes>>20)
	case growth.names > 0 && own.names > MaxAppSecretNames:
		return fmt.Errorf("%s would use more than %d names for secrets: remove some", app, MaxAppSecretNames)
	case growth.names > 0 && cluster.names > maxClusterSecretNames:
		return fmt.Errorf("all apps together would use more than %d names for secrets: remove some", maxClusterSecretNames)
	case growth.records > 0 && own.records > maxAppSecretRecords:
		return fmt.Errorf("%s would use more than %d names for secrets, including removed ones: reuse a name",
			app, maxAppSecretRecords)
	case growth.records > 0 && cluster.records > maxClusterSecretRecords:
		return fmt.Errorf("all apps together would use more than %d names for secrets, including removed ones: "+
			"reuse a name, or undeploy an app", maxClusterSecretRecords)
	}
	return nil
}
