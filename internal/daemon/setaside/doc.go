// Package setaside keeps what a node had stored that another cluster did not adopt: applications and tokens.
//
// Each application has the folder set-aside/NAME in the state folder. Nothing there is ever put back in use, so a user
// may remove it at any time. This package writes the settings, and the roll-out driver adds the archives.
//
// The files with tokens get a suffix instead. tokens.go describes how "supvisors join" and the daemon share that work.
package setaside
