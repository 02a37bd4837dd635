package configfiles

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/state"
)

// SumFiles returns the checksum that `sha256sum * | sha256sum` prints for some files, which are keyed by name.
func SumFiles(files map[string][]byte) string {
	all := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(all, "%x  %s\n", sha256.Sum256(files[name]), name)
	}
	return hex.EncodeToString(all.Sum(nil))
}

// ReadSet returns the files of the set in the folder dir, keyed by name.
func ReadSet(dir string) (map[string][]byte, error) {
	paths, err := config.Set{Dir: dir}.Files("")
	all := map[string][]byte{}
	for _, path := range paths {
		all[filepath.Base(path)], err = os.ReadFile(path)
		if err != nil {
			break
		}
	}
	return all, err
}

// SealFile is a file in the folder of a set, from whose creation on any change of the set is damage. Releases up to 0.7
// neither write nor read it, and they run a copy that was edited by hand. See Seal for its content.
const SealFile = ".seal"

// Seal returns the content of the SealFile for some files of the version with the given checksum. It is empty unless the
// files were edited, and then has their own checksum.
func Seal(files map[string][]byte, versionSum string) []byte {
	if sum := SumFiles(files); sum != versionSum {
		return []byte(sum + "\n")
	}
	return nil
}

// IsSetDamaged reports whether the folder dir exists, but must not be used. A copy is fit for use if it has one of the
// given checksums or the one in its seal. Without a seal, it only has to be parsable and not empty. A lack of descriptors
// or memory says nothing about the folder.
func IsSetDamaged(dir string, sums []string) bool {
	if _, err := os.Lstat(dir); err != nil {
		return false
	}
	files, err := ReadSet(dir)
	if err != nil {
		return !isShortage(err)
	}
	sum := SumFiles(files)
	if slices.Contains(sums, sum) {
		return false
	}
	seal, err := os.ReadFile(filepath.Join(dir, SealFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return !MayBeEdit(dir)
	case err != nil:
		return !isShortage(err)
	}
	return strings.TrimSpace(string(seal)) != sum
}

// MayBeEdit reports whether the folder dir has files that a user may have written: they can be parsed, and are not all empty.
func MayBeEdit(dir string) bool {
	files, err := ReadSet(dir)
	if err != nil {
		return isShortage(err)
	}
	return !isEmpty(files) && isParsable(config.Set{Dir: dir})
}

func isEmpty(files map[string][]byte) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(files)), func(data []byte) bool { return len(data) > 0 })
}

func isShortage(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

// setRecords is the part of RolloutsFile and RolloutChangesFile that has the checksums of sets. The configuration is
// read before the state folder is opened, and also by commands that have no daemon.
type setRecords struct {
	// Inventories has the versions that the node has installed, keyed by subject.
	Inventories map[string]recordedInventory `json:"holdings"`
	Rollouts    []recordedRollout            `json:"rollouts"`
	// Base is the SHA-256 of the RolloutsFile to which a RolloutChangesFile applies.
	Base string `json:"base"`
}

type recordedInventory struct {
	Committed recordedVersion   `json:"settled"`
	Trial     recordedTrial     `json:"trial"`
	Retained  []recordedVersion `json:"kept"`
}

type recordedTrial struct {
	Version recordedVersion `json:"version"`
}

type recordedRollout struct {
	Subject string          `json:"subject"`
	From    recordedVersion `json:"from"`
	To      recordedVersion `json:"to"`
}

type recordedVersion struct {
	Number int    `json:"number"`
	Sum    string `json:"sum"`
}

// readSetRecords returns the records of a state folder, or none if they are lost.
func readSetRecords(dir string) setRecords {
	records, sum := readRecordsFile(dir, RolloutsFile)
	changes, _ := readRecordsFile(dir, RolloutChangesFile)
	if records.Inventories != nil && changes.Base == sum {
		maps.Copy(records.Inventories, changes.Inventories)
		records.Rollouts = append(records.Rollouts, changes.Rollouts...)
	}
	return records
}

// readRecordsFile reads a state file, or its second copy if the file is damaged. It also returns the SHA-256.
func readRecordsFile(dir, name string) (_ setRecords, sum string) {
	for _, path := range state.Locations(dir, name) {
		data, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) {
			break
		}
		records := setRecords{Inventories: map[string]recordedInventory{}}
		if err == nil && json.Unmarshal(data, &records) == nil {
			return records, fmt.Sprintf("%x", sha256.Sum256(data))
		}
	}
	return setRecords{}, ""
}

// isDamaged applies IsSetDamaged to a set, with the version that the node has installed under that number.
// Without a record of the version, only a file that cannot be parsed shows damage.
func (r setRecords) isDamaged(set config.Set) bool {
	subject, folder := "set "+set.Name, strings.TrimSuffix(filepath.Base(set.Dir), ReplacedSuffix)
	var sums []string
	addSums := func(versions ...recordedVersion) {
		for _, v := range versions {
			if strconv.Itoa(v.Number) == folder {
				sums = append(sums, v.Sum)
			}
		}
	}
	held := r.Inventories[subject]
	addSums(held.Committed, held.Trial.Version)
	addSums(held.Retained...)
	if len(sums) == 0 {
		return !isParsable(set)
	}
	// The node may be replacing its version with the cluster's version of the same number.
	for _, rollout := range r.Rollouts {
		if rollout.Subject == subject {
			addSums(rollout.From, rollout.To)
		}
	}
	return IsSetDamaged(set.Dir, sums)
}

func isParsable(set config.Set) bool {
	paths, _ := set.ConfigFiles() // Loading the configuration reports an unreadable folder.
	admitsNone := func(string, ini.Value) bool { return false }
	_, err := ini.Loader{Admits: admitsNone, IsStored: true}.LoadFiles(paths)
	return err == nil || isShortage(err)
}
