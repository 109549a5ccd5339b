/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Gregorian calendar, for the pure parts and for reactors. They cannot use gmtime_r(), which
 * takes a lock and may read a file.
 */
#ifndef SCSI_CALENDAR_H
#define SCSI_CALENDAR_H

#include <stdint.h>

struct utc_date {
	uint64_t year;
	unsigned month, day; /* from 1 */
	unsigned hour, minute, second;
};

/* seconds: since 1970. The calculation's years begin in March, so that a leap day comes last. */
static inline struct utc_date utc_date_of(uint64_t seconds)
{
	const uint64_t days = seconds / 86400 + 719468; /* since 0000-03-01 */
	const uint64_t era = days / 146097;		/* periods of 400 years */
	const unsigned of_era = (unsigned)(days % 146097);
	const unsigned year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
	const unsigned of_year = of_era - (365 * year + year / 4 - year / 100);
	const unsigned month = (5 * of_year + 2) / 153; /* 0: March */
	const unsigned second = (unsigned)(seconds % 86400);

	return (struct utc_date){
		.year = era * 400 + year + (month >= 10),
		.month = month >= 10 ? month - 9 : month + 3,
		.day = of_year - (153 * month + 2) / 5 + 1,
		.hour = second / 3600,
		.minute = second / 60 % 60,
		.second = second % 60,
	};
}

#endif
