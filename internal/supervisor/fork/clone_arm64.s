#include "textflag.h"

// func clone(number, arg0, arg1 uintptr, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-40
	MOVD	arg0+8(FP), R0
	MOVD	arg1+16(FP), R1
	MOVD	first+24(FP), R19
	MOVD	ZR, R2
	MOVD	ZR, R3
	MOVD	ZR, R4
	MOVD	number+0(FP), R8
	SVC
	CBZ	R0, child
	MOVD	R0, result+32(FP)
	RET
child:
	MOVD	0(R19), R8
	MOVD	8(R19), R0
	MOVD	16(R19), R1
	MOVD	24(R19), R2
	MOVD	32(R19), R3
	SVC
	MOVD	R0, 40(R19)
	CMN	$4095, R0
	BCC	next // no error
	MOVD	48(R19), R1
	CBZ	R1, next // the call may fail
	MOVD	R1, R19
	B	child
next:
	ADD	$56, R19
	B	child
