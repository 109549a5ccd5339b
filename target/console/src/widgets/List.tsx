// SPDX-License-Identifier: Apache-2.0
import { EmptyState, EmptyStateBody, Pagination, SearchInput } from "@patternfly/react-core";
import { Table, Tbody, Td, Th, Thead, Tr } from "@patternfly/react-table";
import { type ReactNode, useState } from "react";

interface Props<T> {
	/** In the plural, such as "disks". */
	noun: string;
	rows: T[];
	/** Unique. The search looks in it, and in all cells that are plain text. */
	id: (row: T) => string;
	columns: Record<string, (row: T) => ReactNode>;
	actions?: (row: T) => ReactNode;
	/** Tells the user how to get a first row. */
	empty: string;
	perPage?: number;
}

const SEARCH_ABOVE = 8;

export function List<T>({ noun, rows, id, columns, actions, empty, perPage = 25 }: Props<T>) {
	const [search, setSearch] = useState("");
	const [wantedPage, setPage] = useState(1);
	const cells = Object.entries(columns);
	const matches = (row: T) => [id(row), ...cells.map(([, cell]) => cell(row))]
		.some(text => typeof text === "string" && text.toLowerCase().includes(search.trim().toLowerCase()));
	const found = search ? rows.filter(matches) : rows;
	const page = Math.min(wantedPage, Math.ceil(found.length / perPage) || 1);
	const find = (text: string) => {
		setSearch(text);
		setPage(1);
	};

	return (
		<>
			{(search || rows.length > SEARCH_ABOVE) && (
				<div className="heading">
					<SearchInput aria-label={`Search ${noun}`} placeholder={`Search ${noun}`} value={search}
						onChange={(_, text) => find(text)} onClear={() => find("")} />
					{found.length > perPage && (
						<Pagination isCompact itemCount={found.length} page={page} perPage={perPage} perPageOptions={[]}
							className="pf-m-display-full" onSetPage={(_, n) => setPage(n)} />
					)}
				</div>
			)}
			{found.length ? (
				<Table variant="compact" aria-label={noun} gridBreakPoint={cells.length > 2 ? "grid-md" : ""}>
					<Thead>
						<Tr>
							{cells.map(([title]) => <Th key={title} modifier="nowrap">{title}</Th>)}
							{actions && <Th screenReaderText="Actions" />}
						</Tr>
					</Thead>
					<Tbody>
						{found.slice((page - 1) * perPage, page * perPage).map(row => (
							<Tr key={id(row)}>
								{cells.map(([title, cell]) => <Td key={title} dataLabel={title}><div>{cell(row)}</div></Td>)}
								{actions && <Td>{actions(row)}</Td>}
							</Tr>
						))}
					</Tbody>
				</Table>
			) : (
				<EmptyState variant="xs" headingLevel="h3" titleText={`No ${rows.length ? "matching " : ""}${noun}`}>
					<EmptyStateBody>{rows.length ? "Change or clear the search." : empty}</EmptyStateBody>
				</EmptyState>
			)}
		</>
	);
}
