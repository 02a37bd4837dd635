package settings

import (
	"errors"
	"fmt"
	"strings"
)

// The limits for an app keep its environment well below the 2 MiB that execve takes by default. Those for a cluster
// keep the Report of a node below the 16 MiB that its peers read. The names include removed secrets, whose records stay.
const (
	maxSecretNameBytes    = 128
	maxSecretBytes        = 64 << 10
	maxAppSecretNames     = 500
	maxAppSecretBytes     = 512 << 10
	maxClusterSecretNames = 5000
	maxClusterSecretBytes = 4 << 20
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

// CheckSecretFits returns an error if a secret would exceed the limits of its app or of the cluster. The Certificates
// do not count: they have limits of their own, so that neither can crowd out the other.
func (s Set) CheckSecretFits(added Record) error {
	if added.Application == Certificates {
		return nil
	}
	appNames, appBytes := 1, len(added.Secret)
	clusterNames, clusterBytes := appNames, appBytes
	for _, records := range s.byApplication {
		for key, r := range records {
			if key.Kind != Secret || key == added.Key || key.Application == Certificates {
				continue
			}
			clusterNames++
			clusterBytes += len(r.Secret)
			if key.Application == added.Application {
				appNames++
				appBytes += len(r.Secret)
			}
		}
	}
	// Concurrent changes on several nodes can exceed a limit. A user must then still be able to replace a secret.
	old, isKnown := s.byApplication[added.Application][added.Key]
	grows := len(added.Secret) > len(old.Secret)
	switch {
	case grows && appBytes > maxAppSecretBytes:
		return fmt.Errorf("the secrets of %s would exceed %d KiB: remove some", added.Application, maxAppSecretBytes>>10)
	case grows && clusterBytes > maxClusterSecretBytes:
		return fmt.Errorf("the secrets of all apps would exceed %d MiB: remove some", maxClusterSecretBytes>>20)
	case !isKnown && appNames > maxAppSecretNames:
		return fmt.Errorf("%s has used %d names for secrets, including removed ones: reuse a name",
			added.Application, maxAppSecretNames)
	case !isKnown && clusterNames > maxClusterSecretNames:
		return fmt.Errorf("all apps together have used %d names for secrets, including removed ones: "+
			"reuse a name, or undeploy an app", maxClusterSecretNames)
	}
	return nil
}
