package gitrepo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/git"
)

// Timeout is how long one question to Git may delay a command.
const Timeout = 10 * time.Second

// ErrTimeout means that Git has not answered within Timeout.
var ErrTimeout = errors.New("git did not finish within 10s: check that git status works in the folder")

// ReadHead returns the commit that is checked out in a folder, whose path must be absolute. Only changes within the
// folder make it dirty. The commit is zero, without an error, if the folder is in no repository, if the repository has
// no commit yet, or if it ignores the folder.
func ReadHead(ctx context.Context, folder string) (none git.Commit, err error) {
	folder, err = filepath.EvalSymlinks(folder)
	if err != nil || !isInRepository(folder) {
		return none, err
	}
	hash, err := runGit(ctx, folder, "rev-parse", "--quiet", "--verify", "HEAD")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return none, nil
	}
	if err != nil {
		return none, err
	}
	isDirty, err := hasChanges(ctx, folder)
	if err != nil {
		return none, err
	}
	if !isDirty {
		// An ignored folder has no changes either, but the commit says nothing about its files.
		committed, err := runGit(ctx, folder, "ls-tree", "--name-only", hash)
		if err != nil || committed == "" {
			return none, err
		}
	}
	return git.NewCommit(hash, readSubject(ctx, folder, hash), isDirty), nil
}

// AddSubject returns the commit with the subject that the repository of a folder has for it, if any.
func AddSubject(ctx context.Context, folder string, c git.Commit) git.Commit {
	if c.IsZero() {
		return c
	}
	return git.NewCommit(c.Hash, readSubject(ctx, folder, c.Hash), c.IsDirty)
}

// readSubject returns "" after an error, because the hash alone identifies a commit.
func readSubject(ctx context.Context, folder, hash string) string {
	subject, _ := runGit(ctx, folder, "-c", "log.showSignature=false",
		"log", "-1", "--encoding=UTF-8", "--format=%s", hash, "--")
	return subject
}

// isInRepository looks for a repository without Git, which may be missing, and whose exit status does not distinguish
// an absent repository from one that it refuses to read.
func isInRepository(folder string) bool {
	if info, err := os.Stat(filepath.Join(folder, ".git")); err == nil && !info.IsDir() {
		return true // The folder is a worktree or a submodule.
	}
	if _, err := os.Stat(filepath.Join(folder, ".git", "objects")); err == nil || errors.Is(err, os.ErrPermission) {
		return true
	}
	parent := filepath.Dir(folder)
	return parent != folder && isInRepository(parent)
}

// hookVariables may be set in a Git hook. They would select the hook's repository instead of the folder's, or make
// check-ignore fail.
var hookVariables = []string{
	"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_OBJECT_DIRECTORY",
	"GIT_LITERAL_PATHSPECS", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS", "GIT_ICASE_PATHSPECS",
}

// runGit returns the trimmed output of a command.
func runGit(ctx context.Context, folder string, args ...string) (string, error) {
	output, err := runGitWithInput(ctx, folder, "", args...)
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(output), nil
}

// runGitWithInput returns the output of a Git command, even if the command exits with an error. It does not override
// safe.directory, because the configuration of another user's repository can run commands.
func runGitWithInput(ctx context.Context, folder, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-c", "core.fsmonitor="}, args...)...)
	cmd.Dir = folder
	cmd.Stdin = strings.NewReader(input)
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(hookVariables, name)
	})
	// A killed git must leave no lock behind, and a partial clone must not fetch a missing commit.
	cmd.Env = append(cmd.Env, "GIT_OPTIONAL_LOCKS=0", "GIT_ALLOW_PROTOCOL=", "GIT_FLUSH=0")
	cmd.WaitDelay = 2 * time.Second // A child of a killed git may keep the pipes open.
	output, err := cmd.Output()
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return string(output), nil
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case errors.Is(err, exec.ErrNotFound):
		return "", errors.New("the command git was not found: install Git, or add it to PATH")
	case hasExited:
		message := strings.Join(strings.Fields(string(exit.Stderr)), " ")
		return string(output), fmt.Errorf("git failed with %w: %.500s", err, message)
	}
	return "", err
}
