// Package contexts stores the logins of supervisorctl in the user's configuration folder.
//
// Each context has its own file, which is replaced atomically, so clients can run at the same time. Start reading at
// [Store].
package contexts
