// Package safepath opens and changes files by path without following a link that another user has planted.
//
// A daemon that runs as root works in directories of less privileged users: it writes their logs and reads their
// variables. Such a user can replace any name there by a link to a file of root. The functions of this package resolve
// a path one component at a time, with a descriptor for each directory, and apply these rules:
//
//   - A symbolic link of root or of the effective user is followed.
//   - A symbolic link of another user is followed only if it gives that user no new access. The user must own the
//     target, be allowed to open it, or be allowed to replace the files of the directory that holds it.
//   - A file with several hard links, in a directory that other users can write, is used only if those users may
//     open it themselves.
//
// Otherwise the error wraps a [*RefusedError], and nothing was changed. The package holds no lock and no cache, so a
// file system that hangs blocks only the calls that use it. It needs Linux 3.12.
package safepath
