/* How far apart two short words are, to find the one that was meant. Pure. */
#ifndef DROVER_COMMON_WORD_DISTANCE_H
#define DROVER_COMMON_WORD_DISTANCE_H

#define WORD_DISTANCE_MAX 24 /* longest word compared; also the distance if one is longer */

/* Number of edits that turn one into the other. Swapping two neighbours counts as one. */
int word_distance(const char *a, const char *b);

#endif
