/* One operation, as a table: what happens, and what it asks for. The words: operation_script.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/coord/operation/operation_script.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t goal;
    const char *script, *effects;
    int outcome; /* SHERD_OUTCOME_COUNT: still running */
    uint32_t reachable;
} rows[] = {
    {"denied: a get",                  SHERD_GOAL_GET, "! %0 %1", "r r !.", SHERD_DENIED, 7},
    {"denied: a get, by one node",     SHERD_GOAL_GET, "! %0 R12=5c d", "r r d !.", SHERD_OK, 7},
    {"denied: a set",                  SHERD_GOAL_SET, "! #01 #2", "np a !.", SHERD_DENIED, 7},
    {"denied: a set, by a slow node too", SHERD_GOAL_SET, "! #01 t t #2", "np a - - !.", SHERD_DENIED, 7},
    {"denied: a set, by one node",       SHERD_GOAL_SET, "! #0 B12", "np a !.", SHERD_DENIED, 7},
    {"... which 2+1 does without",       SHERD_GOAL_SET, "j ! #0 A12 B12 t A12", "- np - a - np c!.", SHERD_OK, 7},
    {"denied: a set that one node took, and its ABORT", SHERD_GOAL_SET, "! A2 #01 %2 t t %01",
     "np - a - - m !.", SHERD_UNCERTAIN, 7},
    {"denied: a reader's Finish is left to a server", SHERD_GOAL_GET,
     "! R0=5 R1=5 g2 t R0=5 R1=5 g2 %0 t t R01=5c d", "r - r - r - r m - t r d !.", SHERD_OK, 7},
    {"denied: a reader's COMMIT is left to a server", SHERD_GOAL_GET,
     "! R01=5p R2=5p t R01=5p R2=5p Jc %0 t R01=5p R2=5p Jc", "r r - r r q c - r r q t", SHERD_OUTCOME_COUNT, 7},
    {"asked for: a write in flight is given a moment", SHERD_GOAL_FINISH, "$ ! R0=5 R1=5 g2 t",
     "- r - - - r", SHERD_OUTCOME_COUNT, 7},
    {"get: equal answers",             SHERD_GOAL_GET, "! R01=5c d", "r d !.", SHERD_OK, 7},
    {"get: no value",                  SHERD_GOAL_GET, "! R01=-", "r !.", SHERD_NOT_FOUND, 7},
    {"get: a tombstone",               SHERD_GOAL_GET, "! R01=5tc", "r !.", SHERD_NOT_FOUND, 7},
    {"get: the marker of a loss",      SHERD_GOAL_GET, "! R01=5lc", "r !.", SHERD_LOST, 7},
    {"get: ... that has expired",      SHERD_GOAL_GET, "! R01=5lce", "r !.", SHERD_NOT_FOUND, 7},
    {"get: a large value has no bytes here", SHERD_GOAL_GET, "! R01=5gc", "r !.", SHERD_OK, 7},
    {"look needs no bytes",            SHERD_GOAL_LOOK, "! R01=5c", "r !.", SHERD_OK, 7},
    {"get: one lost connection",       SHERD_GOAL_GET, "! g0 R12=5c d", "r r d !.", SHERD_OK, 7},
    {"get: not complete after all",      SHERD_GOAL_GET, "! R0=5 R1=5 R2=-", "r - r !.", SHERD_NOT_FOUND, 7},
    {"get: one member that lacks it is proof", SHERD_GOAL_GET, "! R0=5 R1=-", "r - !.", SHERD_NOT_FOUND, 7},
    {"get: possible, read once more, then finished", SHERD_GOAL_GET, "j ! R0=5o R1=- g2 t R0=5o R1=- g2 M0=5o M1=- e A01 d",
     "- r - r - r - r m - o p cd !.", SHERD_OK, 3},
    {"get: a newer epoch",             SHERD_GOAL_GET, "! s0 m R01=5c d", "r f r d !.", SHERD_OK, 7},
    {"get: corrupt three times",       SHERD_GOAL_GET, "! R01=5c x t R012=5c x t R012=5c x",
     "r d - r d - r d !.", SHERD_LOST, 7},
    {"... then all shards are awaited", SHERD_GOAL_GET, "! R01=5c x t R01=5c R2=5c d", "r d - r - d !.", SHERD_OK, 7},
    {"... and without them it is not lost", SHERD_GOAL_GET, "! R01=5c x t g2 R01=5c x t g2 R01=5c x t R012=5c d",
     "r d - r - d - r - d - r d !.", SHERD_OK, 7},
    {"... nor while one comes damaged", SHERD_GOAL_GET, "! R01=5c x t R01=5c R2=5cxd x t R01=5c R2=5cxd x t R012=5c d",
     "r d - r - d - r - d - r d !.", SHERD_OK, 7},
    {"repair: corrupt three times",    SHERD_GOAL_REPAIR, "! R01=5c R2=- x t R01=5c R2=- x t R01=5c R2=- x",
     "r - o - r - o - r - o !.", SHERD_DAMAGED, 7},
    {"get: what comes twice or too early", SHERD_GOAL_GET, "! e d k m E R01=5c k d R2=5c d c",
     "r - - - - - d - !. - - -", SHERD_OK, 7},
    {"get: a wait is waited",          SHERD_GOAL_GET, "! R01=5c x E t R012=5c d", "r d - - r d !.", SHERD_OK, 7},
    {"get: ... unless the map is newer", SHERD_GOAL_GET, "! s0 m R01=5c x m t R012=5c d", "r f r d - - r d !.", SHERD_OK, 7},
    {"get: too few answer, read again", SHERD_GOAL_GET, "! R0=5 g12 t R01=5c d", "r - r r d !.", SHERD_OK, 7},
    {"get: heard, and never decided",  SHERD_GOAL_GET, "! R0=5 R1=5 g2 z", "r - r - !.", SHERD_TIMEOUT, 7},
    {"get: possible, of a clock too far ahead", SHERD_GOAL_GET, "! R0=10 R1=10 g2 t R0=10 R1=10 g2 z",
     "r - r - r - r f !.", SHERD_CLOCK, 7},
    {"get: fewer than k shards are left", SHERD_GOAL_GET, "! R012=5cx t R012=5cx M012=5cx A012", "r r r rm p c!.", SHERD_LOST, 7},
    {"get: ... in a cache",            SHERD_GOAL_GET, "h ! R012=5cx t R012=5cx M012=5cx A012", "- r r r rm p c!.", SHERD_NOT_FOUND, 7},
    {"get: a lost partition",          SHERD_GOAL_GET, "L ! t", "- f !.", SHERD_LOST, 7},
    {"get: lost, as an old map says",  SHERD_GOAL_GET, "L ! m R01=5c d", "- f r d !.", SHERD_OK, 7},
    {"get: nobody answers",            SHERD_GOAL_GET, "! z", "r !.", SHERD_NO_QUORUM, 7},

    {"set: all ACK",                   SHERD_GOAL_SET, "! A012", "np c!.", SHERD_OK, 7},
    {"set: with a ballot below its limit", SHERD_GOAL_SET, "b10 ! A012", "- np c!.", SHERD_OK, 7},
    {"set: not with one from its limit on", SHERD_GOAL_SET, "b9 !", "- !.", SHERD_TIMEOUT, 7},
    {"set: nor when it is tried again", SHERD_GOAL_SET, "b10 ! N01 B2 t", "- np a - !.", SHERD_TIMEOUT, 7},
    {"set: begun when its time is over", SHERD_GOAL_SET, "w !", "- !.", SHERD_TIMEOUT, 7},
    {"update: so begun",               SHERD_GOAL_UPDATE, "w !", "- !.", SHERD_TIMEOUT, 7},
    {"set: a straggler",                 SHERD_GOAL_SET, "j ! A01 t B012 i2 t A01",
     "- np - a - - np c!.", SHERD_OK, 7},
    {"... is awaited where it is needed", SHERD_GOAL_SET, "! A01 E A2", "np - - c!.", SHERD_OK, 7},
    {"set: nobody waits for the silent", SHERD_GOAL_SET, "j ! A01", "- np c!.", SHERD_OK, 3},
    {"... but 1+2 is not begun without them", SHERD_GOAL_SET, "! t z", "- - !.", SHERD_NO_QUORUM, 3},
    {"set: too few reachable to begin", SHERD_GOAL_SET, "! t z", "- - !.", SHERD_NO_QUORUM, 1},
    {"set: proved dead, tried again",  SHERD_GOAL_SET, "! N01 B2 t A012", "np a - p c!.", SHERD_OK, 7},
    {"set: a late NACK is proof, too", SHERD_GOAL_SET, "! N01 N2 t A012", "np a - p c!.", SHERD_OK, 7},
    {"set: so is a late STALE",        SHERD_GOAL_SET, "! S01 S2 m A012", "np a f p c!.", SHERD_OK, 7},
    {"set: STALE to the ABORT is not", SHERD_GOAL_SET, "! S01 s2 t m", "np a - f m", SHERD_OUTCOME_COUNT, 7},
    {"set: full, and dead",            SHERD_GOAL_SET, "! F01 B2", "np a !.", SHERD_FULL, 7},
    {"set: damaged by chance",         SHERD_GOAL_SET, "! C01 B2 t A012", "np a - p c!.", SHERD_OK, 7},
    {"set: full, but a cache makes room", SHERD_GOAL_SET, "h ! F01 B2 t A012", "- np a - p c!.", SHERD_OK, 7},
    {"set: exposed, then found",         SHERD_GOAL_SET, "j ! N0 X2 t M01=9 e A012",
     "- np a - m o p c!.", SHERD_OK, 7},
    {"set: exposed, buried, tried again", SHERD_GOAL_SET, "! N01 X2 t M012=5c e A012 t A012",
     "np a - m co p c p c!.", SHERD_OK, 7},
    {"set: ... late, but not too late",  SHERD_GOAL_SET, "j ! N0 X2 t 3 t M01=9 e A012",
     "- np a - m - m o p c!.", SHERD_OK, 7},
    {"set: exposed, in an epoch that is closed", SHERD_GOAL_SET, "! N01 X2 t s0 m o M012=- A012",
     "np a - m f m - p c!.", SHERD_UNCERTAIN, 7},
    {"set: exposed, and perhaps forgotten since", SHERD_GOAL_SET, "! N01 X2 t G M012=- A012 &012",
     "np a - m - p ch !.", SHERD_UNCERTAIN, 7},
    {"set: exposed, passed by a newer one", SHERD_GOAL_SET, "! N01 X2 t M012=10c &012",
     "np a - m ch !.", SHERD_UNCERTAIN, 7},
    {"recall: all members took a proposal", SHERD_GOAL_SET, "! N01 X2 t M012=10c &012=7",
     "np a - m ch !.", SHERD_OK, 7},
    {"... of which one was left out",    SHERD_GOAL_SET, "j ! N0 X2 t M01=10c &02=7o",
     "- np a - m ch !.", SHERD_OK, 7},
    {"recall: no proposal",              SHERD_GOAL_SET, "! N01 X2 t M012=10c @0 t A012",
     "np a - m ch - p c!.", SHERD_OK, 7},
    {"recall: a member lacks each proposal", SHERD_GOAL_SET, "! N01 X2 t M012=10c @0=6 @1=7 t",
     "np a - m ch - - p", SHERD_OUTCOME_COUNT, 7},
    {"recall: a silent node may have the proposal", SHERD_GOAL_SET, "! N01 X2 t M012=10c @01=7 g2",
     "np a - m ch - !.", SHERD_UNCERTAIN, 7},
    {"recall: nodes may still accept one", SHERD_GOAL_SET, "! N01 X2 t M012=10c <0 <12",
     "np a - m ch - !.", SHERD_UNCERTAIN, 7},
    {"recall: nodes have restarted",     SHERD_GOAL_SET, "! N01 X2 t M012=10c ~0 ~1 ~2 @012",
     "np a - m ch - - - !.", SHERD_UNCERTAIN, 7},
    {"recall: the first ballot may have been complete", SHERD_GOAL_SET, "! g1 X2 t M012=10c @012",
     "np a - m ch !.", SHERD_UNCERTAIN, 7},
    {"recall: not in another epoch", SHERD_GOAL_SET, "! N01 X2 t s0 m M012=10c",
     "np a - m f m c!.", SHERD_UNCERTAIN, 7},
    {"queue: a known one is joined first", SHERD_GOAL_UPDATE, "* ^ ! A0 R01=5c k A012",
     "- - w r k np cl!.", SHERD_OK, 7},
    {"queue: not for a known version", SHERD_GOAL_UPDATE, "* ^ y5 !", "- - - k", SHERD_OUTCOME_COUNT, 7},
    {"queue: after a lost race", SHERD_GOAL_UPDATE, "* ! R01=5c k V0 B12 t A0 R01=6c",
     "- r k np a - w r k", SHERD_OUTCOME_COUNT, 7},
    {"queue: its node is gone", SHERD_GOAL_SET, "* ^ ! g0 t A012", "- - w l np c!.", SHERD_OK, 7},
    {"queue: its node refuses", SHERD_GOAL_SET, "* ^ ! s0 A012", "- - w lnp c!.", SHERD_OK, 7},
    {"queue: its node is late", SHERD_GOAL_SET, "j * ^ ! t i0 t t", "- - - w - - l np", SHERD_OUTCOME_COUNT, 7},
    {"set: exposed, found lost",         SHERD_GOAL_SET, "! N01 X2 t M012=5cx A012 &012",
     "np a - m p ch !.", SHERD_UNCERTAIN, 7},
    {"set: too much undecided there",  SHERD_GOAL_SET, "! U01 B2 t M012=5c t A012",
     "np a - m c p c!.", SHERD_OK, 7},
    {"set: the epoch moves on meanwhile", SHERD_GOAL_SET, "! N01 X2 t s0 m M012=9", "np a - m f m c!.", SHERD_OK, 7},
    {"set: exposed, and nobody promises", SHERD_GOAL_SET, "! N01 X2 t t t M012=9", "np a - m - m c!.", SHERD_OK, 7},
    {"set: exposed, then lost",        SHERD_GOAL_SET, "! N01 X2 L t t", "np a - - f !.", SHERD_UNCERTAIN, 7},
    {"set: a lost partition",          SHERD_GOAL_SET, "L ! t", "- f !.", SHERD_LOST, 7},
    {"set: exposed, of a clock too far ahead", SHERD_GOAL_SET, "! H01 X2 t z", "np a - f !.", SHERD_UNCERTAIN, 7},
    {"set: promises of one, too",      SHERD_GOAL_SET, "! N01 X2 t H01 z", "np a - m - !.", SHERD_UNCERTAIN, 7},
    {"set: exposed, and no room to finish it", SHERD_GOAL_SET, "! N01 X2 t f01 z", "np a - m - !.", SHERD_UNCERTAIN, 7},
    {"set: refused for such a clock",  SHERD_GOAL_SET, "! H01 B2 z", "np a f !.", SHERD_CLOCK, 7},
    {"set: the own clock is wrong",    SHERD_GOAL_SET, "! K01 B2", "np a !.", SHERD_CLOCK, 7},
    {"set: another value of this ballot", SHERD_GOAL_SET, "! D01 B2", "np a !.", SHERD_BAD_ARGUMENT, 7},
    {"set: what no node takes",        SHERD_GOAL_SET, "! Y01 B2", "np a !.", SHERD_BAD_ARGUMENT, 7},
    {"set: complete when its time is over",      SHERD_GOAL_SET, "l ! A01 z", "- np - c!.", SHERD_OK, 7},
    {"set: exposed, what stands corrupt", SHERD_GOAL_SET, "j ! N0 X2 t M01=9 x t M01=9 M2=9",
     "- np a - m o - m - c!.", SHERD_OK, 7},
    {"... the silent are not awaited for ever", SHERD_GOAL_SET, "j ! N0 X2 t M01=9 x t M01=9c t",
     "- np a - m o - m - c!.", SHERD_OK, 7},
    {"... three times",                  SHERD_GOAL_SET, "! N01 X2 t M012=5c x t M012=5c x t M012=5c x",
     "np a - m co - m co - m co !.", SHERD_UNCERTAIN, 7},
    {"... but not without a holder",     SHERD_GOAL_SET, "j ! N0 X2 t M01=9 x t g2 M01=9 x t g2 M01=9 x t",
     "- np a - m o - m - o - m - o - m", SHERD_OUTCOME_COUNT, 7},
    {"set: refused, and others' undecided corrupt", SHERD_GOAL_SET, "j ! U01 t M01=5 x t M012=5c t A012",
     "- np a m o - m c p c!.", SHERD_OK, 7},
    {"set: no ACK in time",            SHERD_GOAL_SET, "! A0 z", "np - !.", SHERD_UNCERTAIN, 7},

    {"set: exposed, and of an epoch that was forgotten since", SHERD_GOAL_SET, "! N01 X2 t I M012=- A012 &012",
     "np a - m - p ch !.", SHERD_UNCERTAIN, 7},
    {"set: one is full, which 1+2 needs", SHERD_GOAL_SET, "! F0 B12", "np a !.", SHERD_FULL, 7},
    {"... and 2+1 spends no denser code on it", SHERD_GOAL_SET, "j ! F0 B12", "- np a !.", SHERD_FULL, 7},
    {"update: a newer epoch since the read", SHERD_GOAL_UPDATE, "! R01=5c m k t R01=5c k A012",
     "r k - - r k np c!.", SHERD_OK, 7},
    {"update: f members ACK",  SHERD_GOAL_UPDATE, "! R01=5c k A012", "r k np c!.", SHERD_OK, 7},
 {"update: a known version is not read", SHERD_GOAL_UPDATE, "y5 ! k A012", "- k np c!.", SHERD_OK, 7},
    {"update: ... but when it is refused", SHERD_GOAL_UPDATE, "y5 ! k V0 B12 t R01=6c c", "- k np a - r k !.", SHERD_CONFLICT, 7},
    {"update: ... or when fewer than f are here", SHERD_GOAL_UPDATE, "y5 ! R01=5c", "- r k", SHERD_OUTCOME_COUNT, 3},
    {"update: ... or of another epoch", SHERD_GOAL_UPDATE, "m y5 !", "- - r", SHERD_OUTCOME_COUNT, 7},
    {"update: the caller refuses",     SHERD_GOAL_UPDATE, "! R01=5c c", "r k !.", SHERD_CONFLICT, 7},
    {"update: refused, read again",    SHERD_GOAL_UPDATE, "! R01=5c k V0 B12 t R01=6c k A012",
     "r k np a - r k np c!.", SHERD_OK, 7},
    {"update: promised too late to begin", SHERD_GOAL_UPDATE, "j ! R01=5c k 3 t M01=5c", "- r k m - m !.", SHERD_TIMEOUT, 3},
    {"update: fewer than f: promise first", SHERD_GOAL_UPDATE, "j ! R01=5c k M01=5c A01",
     "- r k m np c!.", SHERD_OK, 3},
    {"update: ... again, if its reply had no room", SHERD_GOAL_UPDATE, "j ! R01=5c k M0=5c F1 M1=5c A01",
     "- r k m - m np c!.", SHERD_OK, 3},
    {"update: ... or a cache had none", SHERD_GOAL_UPDATE, "j h ! R01=5c k f0 u2 t R01=5c k M01=5c A01",
     "- - r k m - - r k m np c!.", SHERD_OK, 3},
    {"update: ... not if a store has none", SHERD_GOAL_UPDATE, "j ! R01=5c k f0 u2", "- r k m - !.", SHERD_FULL, 3},
    {"update: ... but where others have", SHERD_GOAL_UPDATE, "j ! R01=5c k a f0 N1 t M12=5c A12",
     "- r k m - - - m np -", SHERD_OUTCOME_COUNT, 3},
    {"update: a damaged shard is sent again", SHERD_GOAL_UPDATE, "! R01=5c k C0 B12 t R01=5c k A012",
     "r k np a - r k np c!.", SHERD_OK, 7},
    {"update: ... overtaken meanwhile", SHERD_GOAL_UPDATE, "j ! R01=5c k M01=6c t R01=6c",
     "- r k m c r k", SHERD_OUTCOME_COUNT, 3},
    {"update: refused by what no read shows", SHERD_GOAL_UPDATE, "! R01=5c k V0 B12 t R0=5c,6 R1=5c",
     "r k np a - r - m", SHERD_OUTCOME_COUNT, 7},
    {"update: ... twice: now all are heard", SHERD_GOAL_UPDATE,
     "! R01=5c k V2 B01 t R01=5c k V2 B01 t R01=5c R2=5c,6", "r k np a - r k np a - r - m", SHERD_OUTCOME_COUNT, 7},
    {"update: a newer epoch",          SHERD_GOAL_UPDATE, "! R01=5c k S01 S2 m R01=6c", "r k np a f r k", SHERD_OUTCOME_COUNT, 7},
    {"update: exposed, buried, read again", SHERD_GOAL_UPDATE, "! R01=5c k N01 X2 t M012=5c e A012 t R01=5c",
     "r k np a - m co p c r k", SHERD_OUTCOME_COUNT, 7},
    {"update: promised, then lost, then exposed", SHERD_GOAL_UPDATE,
     "j ! R01=5c k M012=5cx A012 t R01=6c a k N0 X2 t M01=6c",
     "- r k m p c r k - np a - m co", SHERD_OUTCOME_COUNT, 3},
    {"update: ... and no room to finish it", SHERD_GOAL_UPDATE,
     "j ! R01=5c k M012=5cx A012 t R01=6c a k N0 X2 t f01 z",
     "- r k m p c r k - np a - m - !.", SHERD_UNCERTAIN, 3},
    {"update: refused by one that holds nothing", SHERD_GOAL_UPDATE,
     "! R0=5c R1=- k V1 B02 t R0=5c R1=- k", "r - k np a - r - k m", SHERD_OUTCOME_COUNT, 7},
    {"update: of a lost value",        SHERD_GOAL_UPDATE, "! R01=5lc", "r !.", SHERD_LOST, 7},
    {"update: ... that has expired",   SHERD_GOAL_UPDATE, "! R01=5lce k", "r k np", SHERD_OUTCOME_COUNT, 7},

    {"finish: complete: COMMIT",       SHERD_GOAL_FINISH, "! R012=5", "r c!.", SHERD_OK, 7},
    {"finish: no value",               SHERD_GOAL_FINISH, "! R012=-", "r !.", SHERD_OK, 7},
    {"finish: possible, at once",      SHERD_GOAL_FINISH, "! R0=5 R1=5 g2", "r - - m", SHERD_OUTCOME_COUNT, 7},
    {"finish: proposes until it is through", SHERD_GOAL_FINISH, "! R01=5c R2=5c,6 M012=5c e N01 B2 t M012=5c e S01 g2 B2 m",
     "r - m co p a - m co p a - f m", SHERD_OUTCOME_COUNT, 7},
    {"finish: promises of a clock too far ahead", SHERD_GOAL_FINISH, "! R0=5 R1=5 g2 H01 z", "r - - m - !.", SHERD_CLOCK, 7},
    {"finish: buries what it met, also unheard",  SHERD_GOAL_FINISH, "j ! R01=5c R2=5c,6 M01=5c t e A012",
     "- r - m - co p c!.", SHERD_OK, 7},
    {"finish: shuts out what nobody shows", SHERD_GOAL_FINISH, "q8 ! R012=5c M012=5c e A012", "- r m co p c!.", SHERD_OK, 7},
    {"finish: ... also where there is no value", SHERD_GOAL_FINISH, "q8 ! R012=- M012=- A012", "- r m p c!.", SHERD_OK, 7},
    {"finish: ... above the own clock, too", SHERD_GOAL_FINISH, "q20 ! R012=- M012=- A012", "- r m p c!.", SHERD_OK, 7},
    {"finish: what is newer shuts it out already", SHERD_GOAL_FINISH, "q4 ! R012=5c M012=5c", "- r m c!.", SHERD_OK, 7},
    {"finish: ... but not in a later epoch", SHERD_GOAL_FINISH,
     "q4 ! R012=5c s0 m M012=5c e A012", "- r m f m co p c!.", SHERD_OK, 7},
    {"finish: shuts out after a transaction, too", SHERD_GOAL_FINISH,
     "q8 ! R012=5c,6p Jl t M012=5c e A012", "- r q - m co p c!.", SHERD_OK, 7},
    {"finish: corrupt three times: not called lost", SHERD_GOAL_FINISH,
     "q8 ! R012=5c M012=5c x t R012=5c M012=5c x t R012=5c M012=5c x", "- r m co - r m co - r m co !.", SHERD_NO_QUORUM, 7},
    {"finish: something above",        SHERD_GOAL_FINISH, "! R01=5c R2=5c,6 M01=5c M2=5c,6 e A012",
     "r - m - co p c!.", SHERD_OK, 7},
    {"repair: nothing is missing",     SHERD_GOAL_REPAIR, "! R012=5c", "r !.", SHERD_OK, 7},
    {"repair: one lacks it",           SHERD_GOAL_REPAIR, "! R01=5c R2=- e A2", "r - o i !.", SHERD_OK, 7},
    {"repair: a COMMIT must be known to arrive", SHERD_GOAL_REPAIR, "! R0=5c R12=5 e A1 A2",
     "r - o i - !.", SHERD_OK, 7},
    {"repair: no value",               SHERD_GOAL_REPAIR, "! R012=-", "r !.", SHERD_OK, 7},
    {"repair: possible, read once more, then finished", SHERD_GOAL_REPAIR, "! R0=5 R1=5 g2 t R0=5 R1=5 g2",
     "r - - - r - - m", SHERD_OUTCOME_COUNT, 7},
    {"repair: what it found is broken, then something undecided", SHERD_GOAL_REPAIR, "! R01=5c R2=- x t R01=5c,6 g2 t R01=5c,6 g2 M01=5c,6 M2=5c e",
     "r - o - r - - r - m - co p", SHERD_OUTCOME_COUNT, 7},
    {"repair: who lacks it refuses",   SHERD_GOAL_REPAIR, "! R01=5c R2=- e N2", "r - o i !.", SHERD_NO_QUORUM, 7},
    {"repair: ... is a voter without room", SHERD_GOAL_REPAIR, "! R01=5c R2=- e F2",
     "r - o i !.", SHERD_NO_QUORUM, 7},
    {"repair: ... is a learner without room", SHERD_GOAL_REPAIR, "l ! R0=5c R12=- e A1 F2",
     "- r - o i - !.", SHERD_FULL, 7},
    {"repair: a dense value is recoded", SHERD_GOAL_REPAIR, "j ! R02=5co R1=- M02=5co M1=- e A012 t R012=6c",
     "- r - m - co p c r !.", SHERD_OK, 7},
    {"... not while a voter is silent",  SHERD_GOAL_REPAIR, "j ! R02=5co g1", "- r - !.", SHERD_NO_QUORUM, 7},
    {"repair: a lost value is revived",  SHERD_GOAL_REPAIR, "! R0=5c,6kc R12=6kc M0=5c,6kc M12=6kc e A012 t R012=7c",
     "r - m - co p c r !.", SHERD_OK, 7},
    {"... but not without its shards",   SHERD_GOAL_REPAIR, "! R0=5cx,6kc R12=6kc", "r - !.", SHERD_OK, 7},
    {"... nor by a get",                 SHERD_GOAL_GET, "! R01=5c,6kc", "r !.", SHERD_LOST, 7},
    {"repair: ... and fewer than q hold it", SHERD_GOAL_REPAIR, "! R0=5c R12=- e F12", "r - o i !.", SHERD_NO_QUORUM, 7},
    {"repair: ... is lost",            SHERD_GOAL_REPAIR, "! R01=5c R2=- g2 e g2", "r - o - i !.", SHERD_NO_QUORUM, 7},
    {"repair: ... says nothing",       SHERD_GOAL_REPAIR, "! R01=5c R2=- e t", "r - o i !.", SHERD_NO_QUORUM, 7},
    {"repair: nothing but a silent holder", SHERD_GOAL_REPAIR, "! R01=5c g2", "r - !.", SHERD_NO_QUORUM, 7},
    {"repair: a silent holder",        SHERD_GOAL_REPAIR, "! R0=5c g1 R2=- e A2", "r - - o i !.", SHERD_NO_QUORUM, 7},
    {"repair: learners get it too",    SHERD_GOAL_REPAIR, "l ! R0=5c R12=- e A12", "- r - o i !.", SHERD_OK, 7},
    {"repair: ... or not, nor are they missed", SHERD_GOAL_REPAIR, "l r ! R0=5c R1=- g2", "- - r - - !.", SHERD_OK, 7},
    {"repair: what was shed is not missed", SHERD_GOAL_REPAIR, "! R01=5c R2=5cs", "r - !.", SHERD_OK, 7},
    {"shed: all hold it",              SHERD_GOAL_SHED, "v5 ! R012=5c A12", "- r s !.", SHERD_OK, 7},
    {"shed: it was, in part",          SHERD_GOAL_SHED, "v5 ! R01=5c R2=5cs A1", "- r - s !.", SHERD_OK, 7},
    {"shed: it was",                   SHERD_GOAL_SHED, "v5 ! R0=5c R12=5cs", "- r - !.", SHERD_OK, 7},
    {"shed: somebody refuses",         SHERD_GOAL_SHED, "v5 ! R012=5c A1 V2", "- r s - !.", SHERD_NO_QUORUM, 7},
    {"shed: one lacks it",             SHERD_GOAL_SHED, "v5 ! R01=5c R2=-", "- r - !.", SHERD_CONFLICT, 7},
    {"shed: one lacks the COMMIT",     SHERD_GOAL_SHED, "v5 ! R01=5c R2=5", "- r - !.", SHERD_CONFLICT, 7},
    {"shed: one is silent",            SHERD_GOAL_SHED, "v5 ! R01=5c g2", "- r - !.", SHERD_CONFLICT, 7},
    {"shed: the data shard is broken", SHERD_GOAL_SHED, "v5 ! R0=5cx R12=5c", "- r - !.", SHERD_CONFLICT, 7},
    {"shed: another value stands",     SHERD_GOAL_SHED, "v4 ! R012=5c", "- r !.", SHERD_CONFLICT, 7},
    {"shed: something newer comes",    SHERD_GOAL_SHED, "v5 ! R01=5c R2=5c,6", "- r - !.", SHERD_CONFLICT, 7},
    {"shed: not decided yet",          SHERD_GOAL_SHED, "v5 ! R0=5 R1=5 g2", "- r - - !.", SHERD_CONFLICT, 7},

    {"a transaction is in the way, and decided soon", SHERD_GOAL_GET, "! R01=5p R2=5p t R01=5c d",
     "r r - r d !.", SHERD_OK, 7},
    {"... asked for, and committed",   SHERD_GOAL_GET, "! R01=5p R2=5p t R01=5p R2=5p Jc t R01=5c d",
     "r r - r r q c r d !.", SHERD_OK, 7},
    {"... aborted",                    SHERD_GOAL_GET, "! R01=5p R2=5p t R01=5p R2=5p Ja t R01=-",
     "r r - r r q a r !.", SHERD_NOT_FOUND, 7},
    {"... not decided yet",            SHERD_GOAL_GET, "! R01=5p R2=5p t R01=5p R2=5p Jo t", "r r - r r q - r",
     SHERD_OUTCOME_COUNT, 7},
    {"... and its record lost: so is the value", SHERD_GOAL_GET,
     "! R01=5p R2=5p t R01=5p R2=5p Jl t M012=5p A012", "r r - r r q - m p c!.", SHERD_LOST, 7},
    {"... but a node has a newer map: asked again", SHERD_GOAL_GET,
     "! R01=5p R2=5p t R01=5p R2=5p Jl n0 t M012=5p", "r r - r r q - - m q", SHERD_OUTCOME_COUNT, 7},
    {"... by which it is lost, too",   SHERD_GOAL_GET,
     "! R01=5p R2=5p t R01=5p R2=5p Jl n0 t m M012=5p Jl t M012=5p", "r r - r r q - - m - q - m p", SHERD_OUTCOME_COUNT, 7},
    {"... or not decided yet",         SHERD_GOAL_GET,
     "! R01=5p R2=5p t R01=5p R2=5p Jl n0 t m M012=5p Jo t M012=5p", "r r - r r q - - m - q - m q", SHERD_OUTCOME_COUNT, 7},
    {"... it cannot be whole: passed over", SHERD_GOAL_GET, "! R0=5p R1=-", "r - !.", SHERD_NOT_FOUND, 7},
    {"... a sweep asks at once",       SHERD_GOAL_FINISH, "! R012=5p Ja t R012=-", "r q a r !.", SHERD_OK, 7},
    {"... and comes back",             SHERD_GOAL_FINISH, "! R012=5p Jo", "r q !.", SHERD_TIMEOUT, 7},
    {"... what comes late is none",    SHERD_GOAL_GET, "! Jc R01=5c d", "r - d !.", SHERD_OK, 7},
    {"... met by a PROMISE",           SHERD_GOAL_SET, "! U01 B2 t M012=5p t M012=5p Ja t M012=- t A012",
     "np a - m - m q a m - p c!.", SHERD_OK, 7},
    {"... locks a set, which tries again", SHERD_GOAL_SET, "! Q01 B2 t A012", "np a - p c!.", SHERD_OK, 7},
    {"... and looks for the reason in the end", SHERD_GOAL_SET,
     "! Q01 B2 t Q01 B2 t Q01 B2 t Q01 B2 t", "np a - p a - p a - p a - m", SHERD_OUTCOME_COUNT, 7},
    {"txn: all hold it, and nothing more is said", SHERD_GOAL_SET, "T7 ! A012", "- np !.", SHERD_OK, 7},
    {"txn: nor when its time is over",   SHERD_GOAL_SET, "l T7 ! A01 z", "- - np - !.", SHERD_OK, 7},
    {"txn: refused: one attempt is all", SHERD_GOAL_SET, "T7 ! N01 t", "- np - !.", SHERD_CONFLICT, 7},
    {"txn: one is full, which 1+2 needs", SHERD_GOAL_SET, "T7 ! F0", "- np !.", SHERD_FULL, 7},
    {"txn: one is gone: no conflict",    SHERD_GOAL_SET, "T7 ! g1 t", "- np - !.", SHERD_NO_QUORUM, 7},
    {"txn: ... nor if they are silent", SHERD_GOAL_SET, "T7 ! A0 t t", "- np - - !.", SHERD_NO_QUORUM, 7},
    {"txn: damaged is no conflict",    SHERD_GOAL_SET, "T7 ! C01", "- np !.", SHERD_DAMAGED, 7},
    {"txn: a cache that is full says so", SHERD_GOAL_SET, "h T7 ! F01", "- - np !.", SHERD_FULL, 7},
    {"txn: what others left is finished: they were rivals", SHERD_GOAL_SET, "T7 ! U01 t M0=5t M12=- A012 t",
     "- np - m - p c !.", SHERD_CONFLICT, 7},
    {"txn: locked by another one",    SHERD_GOAL_SET, "T7 ! Q01", "- np !.", SHERD_CONFLICT, 7},
    {"txn: a known version",          SHERD_GOAL_UPDATE, "T7 y5 ! k A012", "- - k np !.", SHERD_OK, 7},
    {"txn: what was read has changed", SHERD_GOAL_UPDATE, "T7 ! R01=5c c", "- r k !.", SHERD_CONFLICT, 7},
    {"txn: fewer than f: promised first", SHERD_GOAL_UPDATE, "j T7 ! R01=5c k M01=5c A01", "- - r k m np !.",
     SHERD_OK, 3},
    {"txn: ... which others refuse",  SHERD_GOAL_UPDATE, "j T7 ! R01=5c k N01", "- - r k m !.", SHERD_CONFLICT, 3},
    {"txn: ... or too few answer",    SHERD_GOAL_UPDATE, "j T7 ! R01=5c k M0=5c g12", "- - r k m - !.", SHERD_NO_QUORUM, 3},
    {"txn: ... or one is full, one away", SHERD_GOAL_UPDATE, "j T7 ! R01=5c k f0 u2", "- - r k m - !.", SHERD_NO_QUORUM, 3},
    {"txn: ... or were overtaken",    SHERD_GOAL_UPDATE, "j T7 ! R01=5c k M01=6c", "- - r k m !.", SHERD_CONFLICT, 3},
    {"a stand-in holds the second copy of a lock", SHERD_GOAL_SET, "l T7 ! A0 A12", "- - np - !.", SHERD_OK, 7},
    {"... a cache needs none", SHERD_GOAL_SET, "h l ! A0 t", "- - np - c!.", SHERD_OK, 7},
    {"... a store without one is sent nothing", SHERD_GOAL_SET, "l ! t z", "- - - !.", SHERD_NO_QUORUM, 1},
    {"check: an older transaction is not awaited", SHERD_GOAL_LOOK, "T7 ! R01=5p R2=5p", "- r r !.",
     SHERD_CONFLICT, 7},
    {"check: a younger one is",        SHERD_GOAL_LOOK, "T4 ! R01=5p R2=5p", "- r r -", SHERD_OUTCOME_COUNT, 7},
    {"record: in its epoch",           SHERD_GOAL_SET, "O3 ! A012", "- np c!.", SHERD_OK, 7},
    {"record: ... or never",           SHERD_GOAL_SET, "O2 !", "- !.", SHERD_CONFLICT, 7},
    {"one straggler full, one behind", SHERD_GOAL_UPDATE, "j ! R01=5c k f2 M0=5c i1 t M1=5c A01", "- r k m - - - - np c!.", SHERD_OK, 3},
    {"record: promised first",         SHERD_GOAL_SET, "O3 p ! M012=- A012", "- - m np c!.", SHERD_OK, 7},
    {"record: ... it was ended",       SHERD_GOAL_SET, "O3 p ! M012=5tc", "- - m !.", SHERD_CONFLICT, 7},
    {"record: ... or may have been",   SHERD_GOAL_SET, "j O3 p ! M0=5t M1=5t", "- - - m - !.", SHERD_CONFLICT, 7},
    {"record: ... or is being",        SHERD_GOAL_SET, "O3 p ! N01", "- - m !.", SHERD_CONFLICT, 7},
    {"record: ... or are behind",      SHERD_GOAL_SET, "O3 p ! M0=- i1 i2 t", "- - m - - - !.", SHERD_NO_QUORUM, 7},
    {"record: ... or nodes are full",  SHERD_GOAL_SET, "O3 p ! f01", "- - m !.", SHERD_FULL, 7},
    {"record: ... or nodes have gone", SHERD_GOAL_SET, "O3 p ! g01", "- - m !.", SHERD_NO_QUORUM, 7},
    {"home lost, as node and map say", SHERD_GOAL_SET, "T7 ! Z01 L t", "- np f - !.", SHERD_LOST, 7},
    {"... only the node",              SHERD_GOAL_SET, "T7 ! Z01 t", "- np f !.", SHERD_NO_QUORUM, 7},
    {"... only the map",               SHERD_GOAL_SET, "T7 ! S01 L t", "- np f - !.", SHERD_NO_QUORUM, 7},
    {"ending: nothing there",          SHERD_GOAL_FINISH, "W q8 ! R012=- M012=- A012", "- - r m p c!.", SHERD_OK, 7},
    {"ending: a decision in part",     SHERD_GOAL_FINISH, "W q8 ! R0=5 R12=- M012=- A012", "- - r - m p c!.", SHERD_OK, 7},
    {"ending: committed already",      SHERD_GOAL_FINISH, "W q8 ! R012=5c", "- - r c!.", SHERD_OK, 7},
    {"ending: aborted already",        SHERD_GOAL_FINISH, "W q8 ! R0=5tc,6t R12=5tc", "- - r - c!.", SHERD_OK, 7},
    {"ending: lost already",           SHERD_GOAL_FINISH, "W q8 ! R012=5lc", "- - r c!.", SHERD_OK, 7},
    {"ending: gives way at the PROMISE", SHERD_GOAL_FINISH, "W q8 ! R012=- N01", "- - r m !.", SHERD_CONFLICT, 7},
    {"ending: ... at the proposal",    SHERD_GOAL_FINISH, "W q8 ! R012=- M012=- N01 B2", "- - r m p a !.", SHERD_CONFLICT, 7},
    {"ending: ... to no rival in an outage", SHERD_GOAL_FINISH, "W q8 ! g2 R01=- N01", "- - r - m !.", SHERD_NO_QUORUM, 7},
    {"ending: ... to no absent node",  SHERD_GOAL_FINISH, "W q8 ! R012=- g01 t", "- - r m - m", SHERD_OUTCOME_COUNT, 7},
    {"ending: ... and not its own client", SHERD_GOAL_FINISH, "q8 ! R012=- N01 t", "- r m - m", SHERD_OUTCOME_COUNT, 7},
    {"apply: committed",              SHERD_GOAL_APPLY, "P v5 ! A012", "- - c !.", SHERD_OK, 7},
    {"apply: aborted",                SHERD_GOAL_APPLY, "v5 !", "- a!.", SHERD_OK, 7},
    {"apply: somebody is not told",   SHERD_GOAL_APPLY, "P v5 ! A01 g2", "- - c - !.", SHERD_NO_QUORUM, 7},
    {"apply: nobody waits for the silent", SHERD_GOAL_APPLY, "P v5 ! A01", "- - cc !.", SHERD_NO_QUORUM, 3},
    {"repair: a tombstone",            SHERD_GOAL_REPAIR, "! R01=5tc R2=- A2", "r - i !.", SHERD_OK, 7},
};
/* clang-format on */

static void run_row(void **state)
{
    const struct row *row = *state;

    script_begin(row->goal, row->reachable);
    for (const char *word = row->script; *word; word += strcspn(word, " ")) {
        word += *word == ' ';
        char *before = script.at;
        script_happen(word);
        if (script.at == before) *script.at++ = '-';
        *script.at++ = ' ';
    }
    script.at[-1] = '\0';
    assert_string_equal(script.trace, row->effects);
    assert_int_equal(script.op.phase == SHERD_PHASE_DONE ? (int)script.op.outcome
                                                         : SHERD_OUTCOME_COUNT,
                     row->outcome);
}

/* The back-off does not begin anew, however often an attempt was refused. */
static void attempts_are_counted_to_the_end(void **state)
{
    (void)state;
    script_begin(SHERD_GOAL_SET, 7);
    script.op.meta.size = 1 << 20; /* so large a value backs off from the first refusal on */
    script_happen("!");
    for (unsigned i = 1; i <= 300; i++) {
        script.at = script.trace;
        script_happen("N01");
        script_happen("B2");
        assert_int_equal(script.op.attempts, i < UINT8_MAX ? i : UINT8_MAX);
        script_happen("t");
        assert_int_equal(script.op.phase, SHERD_PHASE_WRITING);
    }
}

static void a_cache_that_stays_full_says_so_in_time(void **state)
{
    static const char *const words[] = {"F01", "B2", "t"};

    (void)state;
    script_begin(SHERD_GOAL_SET, 7);
    script_happen("h");
    script_happen("!");
    script.op.abort_at_us = script.env.now_us + 6000;
    script.env.random = 999;
    for (size_t i = 0; script.op.phase != SHERD_PHASE_DONE; i++) {
        script.at = script.trace;
        script_happen(words[i % LEN(words)]);
    }
    assert_int_equal(script.op.outcome, SHERD_FULL);
    assert_true(script.op.attempts > 0);
}

static void damage_that_lasts_ends_a_write(void **state)
{
    static const char *const words[] = {"C01", "B2", "t"};
    size_t i = 0;

    (void)state;
    script_begin(SHERD_GOAL_SET, 7);
    script_happen("!");
    script.op.attempts = 100; /* for other reasons */
    for (; script.op.phase != SHERD_PHASE_DONE; i++) {
        script.at = script.trace;
        script_happen(words[i % LEN(words)]);
    }
    assert_int_equal(script.op.outcome, SHERD_DAMAGED);
    assert_int_equal((i + 1) / LEN(words), 8);
}

/* Else each failed attempt to mark it would stay, until there is no room for another. */
static void a_marker_of_a_loss_names_what_it_passed_over(void **state)
{
    static const char *const words[] = {"!", "R012=5cx", "M01=5cx", "M2=5cx,6l,7l"};
    struct sherd_request r;

    (void)state;
    script_begin(SHERD_GOAL_FINISH, 7);
    for (size_t i = 0; i < LEN(words); i++)
        script_happen(words[i]);
    assert_int_equal(script.out.list[script.out.count - 1].message, SHERD_PREPARE);
    sherd_operation_request(&script.op, &script.out.list[script.out.count - 1], &r);
    assert_true(r.meta.flags & SHERD_META_LOST);
    assert_int_equal(r.expect.clock >> 16, 5);
    assert_int_equal(r.meta.checksum, 5);
}

static bool has_shards_checked(uint8_t goal, bool ask_all)
{
    struct sherd_request r;

    script_begin(goal, 7);
    script.op.ask_all = ask_all;
    script_happen("!");
    sherd_operation_request(&script.op, &script.out.list[0], &r);
    assert_int_equal(r.kind, SHERD_READ);
    return (r.flags & SHERD_CHECK) != 0;
}

static void who_relies_on_unseen_shards_has_them_checked(void **state)
{
    (void)state;
    assert_true(has_shards_checked(SHERD_GOAL_LOOK, true));
    assert_true(has_shards_checked(SHERD_GOAL_REPAIR, false));
    assert_true(has_shards_checked(SHERD_GOAL_SHED, false));
    assert_false(has_shards_checked(SHERD_GOAL_LOOK, false));
    assert_false(has_shards_checked(SHERD_GOAL_GET, false));
}

/* The PREPARE of a Finish to which all three nodes show this. */
static struct sherd_meta proposed_for(const char *promised)
{
    struct sherd_request r;

    script_begin(SHERD_GOAL_FINISH, 7);
    script_happen("!");
    script_happen("R012=5cx");
    script_happen(promised);
    sherd_operation_request(&script.op, &script.out.list[script.out.count - 1], &r);
    assert_int_equal(r.kind, SHERD_PREPARE);
    return r.meta;
}

static void a_loss_ends_when_the_value_would_have(void **state)
{
    struct sherd_meta meta = proposed_for("M012=5cxf");

    (void)state;
    assert_int_equal(meta.flags, SHERD_META_LOST);
    assert_int_equal(meta.expires_ms, script.env.wall_ms + 1);
    assert_int_equal(proposed_for("M012=5cx").expires_ms, 0);
}

/* A compare-and-set of a known version may do without reading, and says so; but when it did read it
 * must not. */
static void what_was_read_is_not_unread(void **state)
{
    static const char *const words[] = {"y5", "!", "k", "V0", "B12", "t", "R01=5c", "k"};
    struct sherd_request r;

    (void)state;
    script_begin(SHERD_GOAL_UPDATE, 7);
    for (size_t i = 0; i < LEN(words); i++) {
        script_happen(words[i]);
        if (words[i][0] != 'k') continue;
        sherd_operation_request(&script.op, &script.out.list[script.out.count - 1], &r);
        assert_int_equal((r.flags & SHERD_UNREAD) != 0, i == 2);
    }
}

static void a_write_says_whether_it_read_a_value(void **state)
{
    struct sherd_request r;

    (void)state;
    for (int is_deleted = 0; is_deleted <= 1; is_deleted++) {
        script_begin(SHERD_GOAL_UPDATE, 7);
        script_happen("!");
        script_happen(is_deleted ? "R01=5tc" : "R01=5c");
        script_happen("k");
        sherd_operation_request(&script.op, &script.out.list[script.out.count - 1], &r);
        assert_int_equal((r.flags & SHERD_READ_ABSENT) != 0, is_deleted);
    }
}

/* Of the PROMISE that follows these words. */
static uint16_t flags_of_promise(uint8_t goal, uint8_t meta_flags, const char *const *words)
{
    struct sherd_request r;

    script_begin(goal, 3);
    script_happen("j");
    script.op.meta.flags = meta_flags;
    while (*words)
        script_happen(*words++);
    sherd_operation_request(&script.op, &script.out.list[0], &r);
    assert_int_equal(r.kind, SHERD_PROMISE);
    return r.flags;
}

static void a_promise_has_the_room_of_what_it_is_for(void **state)
{
    static const char *const update[] = {"!", "R01=5c", "k", NULL};
    static const char *const of_none[] = {"!", "R01=-", "k", NULL};
    static const char *const finish[] = {"!", "R0=5", "R1=5", "g2", NULL};

    (void)state;
    assert_int_equal(flags_of_promise(SHERD_GOAL_UPDATE, 0, update), 0);
    assert_int_equal(flags_of_promise(SHERD_GOAL_UPDATE, SHERD_META_TOMBSTONE, update),
                     SHERD_FROM_RESERVE);
    assert_int_equal(flags_of_promise(SHERD_GOAL_UPDATE, SHERD_META_TOMBSTONE, of_none),
                     SHERD_FROM_RESERVE | SHERD_READ_ABSENT);
    assert_int_equal(flags_of_promise(SHERD_GOAL_FINISH, 0, finish), SHERD_FROM_RESERVE);
}

static struct sherd_request last_prepare(uint8_t goal, uint32_t reachable, const char *words)
{
    struct sherd_request r;

    script_begin(goal, reachable);
    for (const char *word = words; *word; word += strcspn(word, " ")) {
        word += *word == ' ';
        script_happen(word);
    }
    sherd_operation_request(&script.op, &script.out.list[script.out.count - 1], &r);
    assert_int_equal(r.kind, SHERD_PREPARE);
    return r;
}

static void a_write_without_a_voter_names_it_and_is_dense(void **)
{
    struct sherd_meta meta = last_prepare(SHERD_GOAL_SET, 5, "j !").meta;

    assert_true(meta.left_out == 2 && meta.k == 1 && script.op.cut_k == 1);
    meta = last_prepare(SHERD_GOAL_SET, 7, "j !").meta;
    assert_true(meta.left_out == 0 && meta.k == 0 && script.op.cut_k == 2);
}

#define SECOND_PROPOSAL(refusal) "j ! R01=5c R2=5c,6 M012=5c e " refusal " B12 t M012=5c e"

static void a_finish_that_meets_crowding_proposes_whole_copies(void **)
{
    struct sherd_meta meta = last_prepare(SHERD_GOAL_FINISH, 7, SECOND_PROPOSAL("U0")).meta;

    assert_true(meta.flags == SHERD_META_WHOLE && meta.k == 1 && script.op.cut_k == 1);
    meta = last_prepare(SHERD_GOAL_FINISH, 7, SECOND_PROPOSAL("N0")).meta;
    assert_true(meta.flags == 0 && meta.k == 0 && script.op.cut_k == 2);
}

static void a_recoding_keeps_the_version(void **)
{
    struct sherd_request r = last_prepare(SHERD_GOAL_REPAIR, 7, "j ! R02=5co R1=- M02=5co M1=- e");

    assert_int_equal(r.version.clock >> 16, 5);
    assert_true(r.meta.k == 0 && r.meta.left_out == 0 && (r.flags & SHERD_RECODES));
}

static void a_revival_has_a_new_version(void **)
{
    struct sherd_request r =
        last_prepare(SHERD_GOAL_REPAIR, 7, "! R0=5c,6kc R12=6kc M0=5c,6kc M12=6kc e");

    assert_true(sherd_ballot_equal(r.version, r.ballot));
    assert_true(r.meta.flags == 0 && r.meta.checksum == 5 && (r.flags & SHERD_RECODES));
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(attempts_are_counted_to_the_end),
        cmocka_unit_test(what_was_read_is_not_unread),
        cmocka_unit_test(a_write_says_whether_it_read_a_value),
        cmocka_unit_test(a_promise_has_the_room_of_what_it_is_for),
        cmocka_unit_test(a_cache_that_stays_full_says_so_in_time),
        cmocka_unit_test(damage_that_lasts_ends_a_write),
        cmocka_unit_test(who_relies_on_unseen_shards_has_them_checked),
        cmocka_unit_test(a_marker_of_a_loss_names_what_it_passed_over),
        cmocka_unit_test(a_loss_ends_when_the_value_would_have),
        cmocka_unit_test(a_write_without_a_voter_names_it_and_is_dense),
        cmocka_unit_test(a_finish_that_meets_crowding_proposes_whole_copies),
        cmocka_unit_test(a_recoding_keeps_the_version),
        cmocka_unit_test(a_revival_has_a_new_version),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("operation", tests, NULL, NULL);
}
