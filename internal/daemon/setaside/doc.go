// Package setaside keeps what a node had stored for an application that another cluster did not adopt.
//
// Each application has the folder set-aside/NAME in the state folder. Nothing there is ever put back in use, so a user
// may remove it at any time. This package writes the settings, and the roll-out driver adds the archives.
package setaside
