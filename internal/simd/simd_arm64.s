#include "textflag.h"

// Unless a comment says otherwise, n is a positive multiple of 64.

#define LOOP(label, OP, first, second) \
label:                               \
	VLD1.P 32(R2), [V0.B16, V1.B16]  \
	VLD1.P 32(R3), [V2.B16, V3.B16]  \
	OP     first, V0.B16, V0.B16     \
	OP     second, V1.B16, V1.B16    \
	VST1.P [V0.B16, V1.B16], 32(R1)  \
	SUBS   $32, R4                   \
	BNE    label                     \
	RET

// func combineBlocks(op Op, dst, a, b *byte, n int)
TEXT ·combineBlocks(SB), NOSPLIT, $0-40
	MOVD  op+0(FP), R0
	MOVD  dst+8(FP), R1
	MOVD  a+16(FP), R2
	MOVD  b+24(FP), R3
	MOVD  n+32(FP), R4
	CMP   $1, R0
	BLO   and
	BEQ   or
	CMP   $2, R0
	BEQ   xor
	VMOVI $255, V4.B16
	LOOP(not, VEOR, V4.B16, V4.B16)
	LOOP(and, VAND, V2.B16, V3.B16)
	LOOP(or, VORR, V2.B16, V3.B16)
	LOOP(xor, VEOR, V2.B16, V3.B16)

// func countBlocks(p *byte, n int) int
TEXT ·countBlocks(SB), NOSPLIT, $0-24
	MOVD p+0(FP), R0
	MOVD n+8(FP), R1
	VEOR V4.B16, V4.B16, V4.B16

next:
	VLD1.P  64(R0), [V0.B16, V1.B16, V2.B16, V3.B16]
	VCNT    V0.B16, V0.B16
	VCNT    V1.B16, V1.B16
	VCNT    V2.B16, V2.B16
	VCNT    V3.B16, V3.B16
	VADD    V1.B16, V0.B16, V0.B16
	VADD    V3.B16, V2.B16, V2.B16
	VADD    V2.B16, V0.B16, V0.B16
	VUADDLV V0.B16, V0
	VADD    V0.D2, V4.D2, V4.D2
	SUBS    $64, R1
	BNE     next
	VMOV    V4.D[0], R0
	MOVD    R0, ret+16(FP)
	RET

// func spanBlocks(p *byte, n int, word uint64) int
// It returns the offset of the first block that contains a different word, or n if there is none.
TEXT ·spanBlocks(SB), NOSPLIT, $0-32
	MOVD p+0(FP), R0
	MOVD n+8(FP), R1
	MOVD word+16(FP), R2
	VDUP R2, V4.D2
	MOVD ZR, R5

next:
	VLD1.P 64(R0), [V0.B16, V1.B16, V2.B16, V3.B16]
	VEOR   V4.B16, V0.B16, V0.B16
	VEOR   V4.B16, V1.B16, V1.B16
	VEOR   V4.B16, V2.B16, V2.B16
	VEOR   V4.B16, V3.B16, V3.B16
	VORR   V1.B16, V0.B16, V0.B16
	VORR   V3.B16, V2.B16, V2.B16
	VORR   V2.B16, V0.B16, V0.B16
	VMOV   V0.D[0], R3
	VMOV   V0.D[1], R4
	ORR    R4, R3
	CBNZ   R3, done
	ADD    $64, R5
	CMP    R1, R5
	BLO    next

done:
	MOVD R5, ret+24(FP)
	RET

// UNPACK loads 64 packed registers from p, and leaves every fourth one in each of r0 to r3. V16 holds 63.
#define UNPACK(p, r0, r1, r2, r3) \
	VLD3  (p), [V17.B16, V18.B16, V19.B16] \
	VAND  V16.B16, V17.B16, r0             \
	VUSHR $6, V17.B16, r1                  \
	VSLI  $2, V18.B16, r1                  \
	VAND  V16.B16, r1, r1                  \
	VUSHR $4, V18.B16, r2                  \
	VSLI  $4, V19.B16, r2                  \
	VAND  V16.B16, r2, r2                  \
	VUSHR $2, V19.B16, r3

// MAX4 raises V0 to V3 to at least V4 to V7.
#define MAX4 \
	VUMAX V4.B16, V0.B16, V0.B16 \
	VUMAX V5.B16, V1.B16, V1.B16 \
	VUMAX V6.B16, V2.B16, V2.B16 \
	VUMAX V7.B16, V3.B16, V3.B16

// PACK stores the registers in V0 to V3 at R0, and advances R0.
#define PACK \
	VSLI   $6, V1.B16, V0.B16 \
	VUSHR  $2, V1.B16, V1.B16 \
	VSLI   $4, V2.B16, V1.B16 \
	VUSHR  $4, V2.B16, V2.B16 \
	VSLI   $2, V3.B16, V2.B16 \
	VST3.P [V0.B16, V1.B16, V2.B16], 48(R0)

// func maxUnpackedBlocks(registers, packed *byte, n int)
TEXT ·maxUnpackedBlocks(SB), NOSPLIT, $0-24
	MOVD  registers+0(FP), R0
	MOVD  packed+8(FP), R1
	MOVD  n+16(FP), R2
	VMOVI $63, V16.B16

next:
	VLD4   (R0), [V0.B16, V1.B16, V2.B16, V3.B16]
	UNPACK(R1, V4.B16, V5.B16, V6.B16, V7.B16)
	MAX4
	VST4.P [V0.B16, V1.B16, V2.B16, V3.B16], 64(R0)
	ADD    $48, R1
	SUBS   $64, R2
	BNE    next
	RET

// func maxPackedBlocks(dst, src *byte, n int)
TEXT ·maxPackedBlocks(SB), NOSPLIT, $0-24
	MOVD  dst+0(FP), R0
	MOVD  src+8(FP), R1
	MOVD  n+16(FP), R2
	VMOVI $63, V16.B16

next:
	UNPACK(R0, V0.B16, V1.B16, V2.B16, V3.B16)
	UNPACK(R1, V4.B16, V5.B16, V6.B16, V7.B16)
	MAX4
	PACK
	ADD  $48, R1
	SUBS $64, R2
	BNE  next
	RET

// func packBlocks(packed, registers *byte, n int)
TEXT ·packBlocks(SB), NOSPLIT, $0-24
	MOVD packed+0(FP), R0
	MOVD registers+8(FP), R1
	MOVD n+16(FP), R2

next:
	VLD4.P 64(R1), [V0.B16, V1.B16, V2.B16, V3.B16]
	PACK
	SUBS   $64, R2
	BNE    next
	RET

// func crcCarryless(p *byte, n int, constants *[4]uint64) uint16
// n is at least 8. If n is not a multiple of 8, the first word is padded with leading zeros, which do not change this
// CRC.
TEXT ·crcCarryless(SB), NOSPLIT, $0-26
	MOVD  p+0(FP), R0
	MOVD  n+8(FP), R1
	MOVD  constants+16(FP), R2
	ADD   R0, R1, R3
	MOVD  (R0), R4
	REV   R4, R4
	NEG   R1, R1
	AND   $7, R1
	LSL   $3, R1, R5
	LSR   R5, R4
	SUB   R1, R0
	FMOVD R4, F0
	VLD1  (R2), [V4.D2]
	FMOVD 16(R2), F5
	FMOVD 24(R2), F6

next:
	ADD     $8, R0
	CMP     R3, R0
	BHS     reduce
	MOVD    (R0), R4
	REV     R4, R4
	FMOVD   R4, F3
	VUXTL   V0.S2, V0.D2
	VPMULL  V4.D1, V0.D1, V1.Q1
	VPMULL2 V4.D2, V0.D2, V0.Q1
	VEOR    V3.B16, V1.B16, V1.B16
	VEOR    V1.B16, V0.B16, V0.B16
	B       next

reduce:
	VPMULL V5.D1, V0.D1, V1.Q1
	VEXT   $8, V1.B16, V1.B16, V1.B16
	VEOR   V1.B16, V0.B16, V0.B16
	VPMULL V6.D1, V0.D1, V0.Q1
	FMOVD  F0, R4
	MOVH   R4, ret+24(FP)
	RET
